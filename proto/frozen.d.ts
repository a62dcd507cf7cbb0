/** The fields of each protobuf message, each described as `number type`. */
type Fields = Readonly<Record<string, Readonly<Record<string, string>>>>

export function fieldsOf(text?: string): Fields
export function changesIn(
  now?: Fields,
  frozen?: Fields,
): { readonly broken: readonly string[]; readonly all: Fields }
export function freeze(): void
