/** The package version. It is repeated here because package.json is not available in a bundle. */
export const VERSION = '0.11.0'
