/**
 * The HTML of the status page. The build replaces this module with the page that it bundles from
 * `page/` (see build/embedded-files.js), so this text appears only when the sources run directly.
 */
export const STATUS_PAGE: string =
  '<!doctype html><title>gyre</title><p>The status page is available only in the built package.'
