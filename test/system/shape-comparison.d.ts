import type { Plan, simulate } from '../../sim/index.js'

type Measurements = Record<string, number>

export function measure(
  build: { simulate: typeof simulate },
  plan: Plan,
  seed: number,
): Promise<Measurements>

export function compare(
  current: readonly Measurements[],
  baseline: readonly Measurements[],
): { name: string; runs: number; ours: number; theirs: number; isWorse: boolean }[]
