// Names the shared chunks of the bundle after their sources, so that a stack trace identifies the module.
import { posix } from 'node:path'

/** Returns the parts of a source's path, such as `cluster`, `messages` and `messenger`. */
function partsOf(source) {
  const path = source.replace(/^.*node_modules\/|^lib\//, '').replace(/(\/index)?\.\w+$/, '')
  return path.split(/[/:]/)
}

/** Returns the names that fit a chunk, from the most general to the most specific. */
function candidateNames(inputs) {
  let sources = Object.entries(inputs).map(([source, { bytesInOutput }]) => {
    return { parts: partsOf(source), bytes: bytesInOutput }
  })
  const sum = (some) => some.reduce((total, { bytes }) => total + bytes, 0)
  const total = sum(sources)
  const path = []
  let names = []
  // Descend into the largest folder. A name is precise enough if it covers most of the chunk.
  for (let depth = 0; sources.some(({ parts }) => depth < parts.length); depth++) {
    const inside = (part) => sources.filter(({ parts }) => parts[depth] === part)
    const choices = sources.flatMap(({ parts }) => parts[depth] ?? [])
    path.push(choices.reduce((a, b) => (sum(inside(b)) > sum(inside(a)) ? b : a)))
    sources = inside(path.at(-1))
    if (sum(sources) > 0.9 * total) names = []
    names.push(path.join('-'))
  }
  // A chunk without sources contains only the helpers of esbuild.
  return names.length > 0 ? names : ['bundler-helpers']
}

/**
 * Takes the `outputs` of an esbuild metafile, and returns a function that replaces the generated
 * file names of the chunks in a path or in code.
 */
export function chunkRenamer(outputs) {
  const chunks = Object.entries(outputs).filter(([path]) => /^dist\/chunks\/.*\.js$/.test(path))
  const names = new Map()
  for (const [path, { inputs, entryPoint }] of chunks.sort(([, a], [, b]) => b.bytes - a.bytes)) {
    const candidates = entryPoint
      ? [partsOf(entryPoint).join('-'), `${partsOf(entryPoint).join('-')}-index`]
      : candidateNames(inputs)
    const isFree = (name) => ![...names.values()].includes(`${name}.js`)
    let name = candidates.find(isFree) ?? candidates[0]
    for (let number = 2; !isFree(name); number++) name = `${candidates[0]}-${number}`
    names.set(posix.basename(path), `${name}.js`)
  }
  return (text) => text.replaceAll(/\bchunk-[A-Z\d]{8}\.js/g, (name) => names.get(name))
}
