import { useSignal } from "@preact/signals";
import type { MemberSettings, ReportedSetting } from "../../src/monitor/types.ts";
import { Check, Choice, Filter } from "../components/controls.tsx";
import { Icon } from "../components/icon.tsx";
import { Card, Page, Table } from "../components/layout.tsx";
import { Text } from "../components/links.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { call } from "../state/api.ts";
import { usePoll } from "../state/use-poll.ts";
import { DASH, plural } from "../values/format.ts";
import { visible } from "../values/visible.ts";

/** The options in effect on each member, with their sources and defaults. */
export function ConfigurationPage() {
  const polled = usePoll(() => call("settings"), 10_000);
  const chosen = useSignal("");
  const filter = useSignal("");
  const showsDefaults = useSignal(false);
  const members = polled.value ?? [];
  const member =
    members.find(({ name }) => name === chosen.value) ??
    members.find(({ settings }) => settings.length > 0) ??
    members[0];
  const wanted = filter.value.trim().toLowerCase();
  const isShown = ({ key, value, origin, remarks }: ReportedSetting): boolean =>
    wanted
      ? `${key} ${value ?? ""}`.toLowerCase().includes(wanted)
      : showsDefaults.value || origin !== null || remarks.length > 0;
  return (
    <Page
      title="Configuration"
      note="Effective values and their sources"
      actions={
        members.length > 1 && (
          <Choice
            label="Server"
            options={members.map(({ name }) => name)}
            value={member!.name}
            onChange={(name) => (chosen.value = name)}
          />
        )
      }
    >
      <div class="toolbar">
        <Filter label="Search all options" text={filter} />
        <Check label="Show defaults" isOn={showsDefaults} />
      </div>
      <Loaded polled={polled}>{() => member && <Settings member={member} isShown={isShown} />}</Loaded>
    </Page>
  );
}

function Settings({
  member,
  isShown,
}: {
  member: MemberSettings;
  isShown(setting: ReportedSetting): boolean;
}) {
  if (member.settings.length === 0)
    return (
      <div class="card">
        <Empty
          icon="configuration"
          title={`No configuration from ${member.name}`}
          text={member.notes.join(" ")}
        />
      </div>
    );
  const shown = member.settings
    .filter(isShown)
    .sort((a, b) => b.remarks.length - a.remarks.length || a.key.localeCompare(b.key));
  const unusual = shown.filter(({ remarks }) => remarks.length > 0).length;
  return (
    <>
      {member.notes.map((note) => (
        <Notice key={note} tone="info">
          {note}
        </Notice>
      ))}
      <Card
        title="Options"
        note={`${shown.length} of ${member.settings.length}, ${plural(unusual, "unusual value")}`}
      >
        {shown.length === 0 ? (
          <Empty icon="search" title="No option matches" />
        ) : (
          <div class="settings">
            <Table label="Options" columns={["Option", "Value", "Default", "Source"]}>
              {shown.map((setting) => (
                <Row key={setting.key} setting={setting} />
              ))}
            </Table>
          </div>
        )}
      </Card>
    </>
  );
}

function Row({ setting }: { setting: ReportedSetting }) {
  const { key, value, origin, remarks } = setting;
  return (
    <tr>
      <th scope="row" class="path">
        <Text>{key}</Text>
      </th>
      <td>
        <bdi class="path">{visible(value ?? DASH)}</bdi>
        {remarks.map((remark) => (
          <p key={remark} class="remark">
            <Icon name="warn" />
            {visible(remark)}
          </p>
        ))}
      </td>
      <td class="path muted" data-label="Default">
        <Text>{setting.default || DASH}</Text>
      </td>
      <td class="muted" data-label="Source" title={origin ?? undefined}>
        <Text>{origin?.replace(/^-D.*/, "-D flag").replace(/^.*[/\\]/, "") ?? "default"}</Text>
      </td>
    </tr>
  );
}
