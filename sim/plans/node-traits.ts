/** The options of `joinCluster` that influence which slots a node owns. */
export interface NodeTraits {
  readonly zone?: string | undefined
  readonly host?: string | undefined
  readonly roles?: readonly string[] | undefined
  readonly weight?: number | undefined
}
