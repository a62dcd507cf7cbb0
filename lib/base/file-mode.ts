/**
 * Returns a file's permissions in octal if they grant access to all users or, when `group` is true,
 * to the file's group. Returns undefined if the file is private. It always returns undefined on
 * Windows, where every file reports mode 666 and access is controlled through the folder.
 */
export function permissiveMode(
  { mode }: { readonly mode: number },
  platform: string,
  group: boolean = false,
): string | undefined {
  const isOpen = platform !== 'win32' && (mode & (group ? 0o077 : 0o007)) !== 0
  return isOpen ? (mode & 0o777).toString(8) : undefined
}
