/** The default of a ring's `drainMs` option, within which extensions must also finish their work. */
export const DEFAULT_DRAIN_MS = 10_000
