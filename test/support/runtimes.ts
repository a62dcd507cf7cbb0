import { existsSync } from 'node:fs'
import { resolve } from 'node:path'

const path = resolve('extras/long-tests/node_modules/@oven/bun-linux-x64/bin/bun')

/** Bun is an optional dependency of extras/long-tests, which is installed only on Linux for x64. */
export const BUN: string | undefined = existsSync(path) ? path : undefined
