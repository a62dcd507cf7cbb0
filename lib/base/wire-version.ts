/**
 * Returns whether a member needs the messages of wire version 1, which release 0.9.0 speaks. An unknown
 * member gets them too, because every supported release understands them.
 *
 * No other code may tell releases apart. What this release only accepts from such a member is named
 * `VERSION_1_*`, so a search for both names finds what the release that drops version 1 can delete.
 */
export function speaksVersion1(member: { readonly speaks: number } | undefined): boolean {
  return member === undefined || member.speaks < 2
}
