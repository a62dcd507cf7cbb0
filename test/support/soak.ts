/**
 * Whether the test runs in its long form. test/soak.js selects the long form by passing the argument
 * "all" to the test file, and CI runs the short form.
 */
export const isSoak: boolean = process.argv.includes('all')
