/** The names that other layers need, but that `gyre/ring` does not export. */
export { PLACEMENT_ROWS, ringOptions } from './ring-options.js'
