const quote = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href)

/**
 * The script that the heartbeat thread evaluates. The build replaces this module with the bundled
 * code of `thread.ts` (see build/embedded-files.js). This value is used only when the tests run the
 * sources directly, so it first registers their TypeScript loader.
 */
export const THREAD_SCRIPT: string = `import(${quote('../../../test/typescript.mjs')}).then(() => import(${quote('./thread.ts')}))`
