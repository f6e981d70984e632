/**
 * The text of the pages' files, by name. The build replaces this module with the bundled folder `dashboard-ui/` (see
 * scripts/build/pages.mjs). Sources that run without a build have no pages.
 */
const files: Readonly<Record<string, string>> = {};

export default files;
