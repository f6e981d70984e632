import { multiOf } from "./random-requests.ts";
import type { Stream, StreamRequest, StreamStep } from "./stream.ts";

type Fails<T> = (candidate: T) => Promise<boolean>;

/** Removes ever smaller ranges of items while the list still fails, then shrinks each remaining item. */
export async function shrinkList<T>(
  list: readonly T[],
  fails: Fails<readonly T[]>,
  shrinkItem: (item: T, fails: Fails<T>) => Promise<T>,
): Promise<readonly T[]> {
  let kept = list;
  for (let size = Math.ceil(list.length / 2); size > 0; size >>= 1) {
    for (let end = kept.length; end > 0; end -= size) {
      const candidate = [...kept.slice(0, Math.max(0, end - size)), ...kept.slice(end)];
      if (await fails(candidate)) kept = candidate;
    }
  }
  for (const index of kept.keys()) {
    const item = await shrinkItem(kept[index]!, (candidate) => fails(kept.with(index, candidate)));
    if (item !== kept[index]) kept = kept.with(index, item);
  }
  return kept;
}

async function shrinkRequest(request: StreamRequest, fails: Fails<StreamRequest>): Promise<StreamRequest> {
  if (request.parts === undefined) return request;
  const parts = await shrinkList(
    request.parts,
    (candidate) => fails(multiOf(request.op, candidate)),
    shrinkRequest,
  );
  return parts === request.parts ? request : multiOf(request.op, parts);
}

async function shrinkStep(step: StreamStep, fails: Fails<StreamStep>): Promise<StreamStep> {
  // Without its request, this step would wait for a disconnection that never comes.
  if (step.action === "is disconnected for") return step;
  const requests = await shrinkList(
    step.requests,
    (candidate) => fails({ ...step, requests: candidate }),
    shrinkRequest,
  );
  return requests === step.requests ? step : { ...step, requests };
}

/** Shrinks a failing stream until it passes without any one of its steps, requests or operations of a multi. */
export async function shrink(stream: Stream, fails: Fails<Stream>): Promise<Stream> {
  const shorter = await shrinkList(stream, fails, shrinkStep);
  return shorter === stream ? stream : shrink(shorter, fails);
}
