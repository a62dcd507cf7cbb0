// Prints the first of 100 seeds at which a simulation fails, or "none". One warm thread is several times
// cheaper than `gyre sim sweep`.
import { pathToFileURL } from 'node:url'
import { simulate } from 'gyre/sim'

const { options, main } = (await import(pathToFileURL(process.argv[2]).href)).default

async function firstFailure() {
  for (let seed = 1; seed <= 100; seed++) {
    try {
      await simulate({ ...options, seed }, main)
    } catch {
      return seed
    }
  }
  return 'none'
}

console.log(String(await firstFailure()))
