// Parses the command line of the soak.

const matches = (pattern, name) =>
  pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern

/**
 * Returns the selected checks, the budget, and the arguments for the checks, or else an error. The
 * names end at `--`, or at the first word that names no check.
 */
export function parseSelection(words, known) {
  const selection = { names: [], args: [], budgetMs: Infinity, isResumed: false, isSmallest: false }
  const rest = [...words]
  let takesNames = true
  while (rest.length > 0) {
    const word = rest.shift()
    const named = takesNames ? known.filter((name) => matches(word, name)) : []
    if (word === '--budget') selection.budgetMs = Number(rest.shift()) * 60_000
    else if (word === '--resume') selection.isResumed = true
    else if (word === '--smallest') selection.isSmallest = true
    else if (named.length > 0) selection.names.push(...named)
    else {
      takesNames = false
      if (word !== '--') selection.args.push(word)
    }
  }
  const { names, args, budgetMs } = selection
  if (!(budgetMs > 0)) return { error: '--budget: expected a positive number of minutes' }
  // Flags without the name of a check apply to the memory check.
  if (names.length === 0 && args[0]?.startsWith('--')) names.push('memory')
  // The smallest sizes are fixed, so an unknown word is a misspelt name, whose check would be left out.
  if (args.length > 0 && (names.length !== 1 || selection.isSmallest)) {
    return { error: `expected one of ${known.join(', ')}, got "${args[0]}"` }
  }
  // The list has the order in which the checks depend on each other.
  return { ...selection, names: known.filter((name) => names.length === 0 || names.includes(name)) }
}
