import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { outcomeJson, type Outcome } from '../runs/outcome.js'
import { SimError } from '../plans/sim-error.js'
import type { Observer } from '../world/observer.js'
import type { MeasuredWorld } from '../runs/measures.js'
import type { SweepEvaluation, SweepReport } from '../runs/sweep.js'
import { csv, junit, pcap, perfetto, shiviz } from './exports.js'
import { runPage, type ScenarioInfo, type ComparedRun } from './run-page.js'
import { RunEventRecorder, MessageRecorder } from './message-recorder.js'
import { sweepCsv, sweepJunit, sweepPage } from './sweep-page.js'

/** The files to write at the end of a run, by the flag that names each. */
export interface OutputFiles {
  readonly report?: string
  readonly result?: string
  readonly junit?: string
  readonly csv?: string
  readonly shiviz?: string
  readonly perfetto?: string
  readonly pcap?: string
  /** Not written: another run's result.json, for the report to compare with. */
  readonly diff?: string
}

/** The files that are written at the end of a run, and the recorder that some of them need. */
export interface Outputs {
  readonly files: OutputFiles
  readonly about: ScenarioInfo
  readonly observers?: (world: MeasuredWorld) => readonly Observer[]
  /** Events of the run; left out in large worlds, unless a file needs them. */
  events?: RunEventRecorder
  recorder?: MessageRecorder
}

/** With more nodes than this, the changes of all views would take too much memory. */
const MAX_RECORDED_NODES = 1_000

type Writer = (outcome: Outcome, recorder: MessageRecorder, outputs: Outputs) => string | Uint8Array

const WRITERS: readonly (readonly [flag: keyof OutputFiles, write: Writer])[] = [
  [
    'report',
    (outcome, recorder, { about, files }) => {
      return runPage(outcome, recorder, { about, other: readComparedRun(files.diff) })
    },
  ],
  ['result', (outcome) => `${JSON.stringify(outcomeJson(outcome), undefined, 2)}\n`],
  ['junit', (outcome) => junit(outcome)],
  ['csv', (outcome) => csv(outcome)],
  ['shiviz', (_outcome, recorder) => shiviz(recorder)],
  ['perfetto', (outcome, recorder) => perfetto(recorder, outcome.virtualMs)],
  ['pcap', (_outcome, recorder) => pcap(recorder)],
]

/** Prepares the files that the flags ask for. `about`: what the run is for, as the report says it. */
export function prepareOutputs(files: OutputFiles, about: ScenarioInfo = {}): Outputs {
  const outputs: Outputs = {
    files,
    about,
    observers(world) {
      const records = files.report ?? files.shiviz ?? files.perfetto ?? files.pcap
      if (records !== undefined) {
        outputs.events = outputs.recorder = new MessageRecorder(world, files.pcap !== undefined)
      } else if (world.nodes <= MAX_RECORDED_NODES) outputs.events = new RunEventRecorder(world)
      return outputs.events === undefined ? [] : [outputs.events]
    },
  }
  return outputs
}

/** Writes all files, each whole or not at all. @throws SimError `OUTPUT` */
export function writeAll(outputs: Outputs, outcome: Outcome): void {
  const { files, recorder } = outputs
  for (const [flag, write] of WRITERS) {
    const path = files[flag]
    if (path !== undefined)
      writeAtomically(path, write(outcome, recorder as MessageRecorder, outputs))
  }
}

/** Writes the files about a sweep that the flags ask for. @throws SimError `OUTPUT` */
export function writeSweep(
  files: Pick<OutputFiles, 'report' | 'result' | 'junit' | 'csv'>,
  json: string,
  report: SweepReport,
  judged: SweepEvaluation,
): void {
  if (files.result !== undefined) writeAtomically(files.result, `${json}\n`)
  if (files.report !== undefined) writeAtomically(files.report, sweepPage(report, judged))
  if (files.junit !== undefined) writeAtomically(files.junit, sweepJunit(report, judged))
  if (files.csv !== undefined) writeAtomically(files.csv, sweepCsv(report))
}

/** Writes a file completely or not at all. @throws SimError `OUTPUT` */
function writeAtomically(path: string, content: string | Uint8Array): void {
  const part = `${path}.part`
  try {
    writeFileSync(part, content)
    renameSync(part, path)
  } catch (error) {
    rmSync(part, { force: true })
    throw new SimError(
      'OUTPUT',
      `cannot write ${path}: ${(error as Error).message}; nothing was left behind`,
    )
  }
}

/** Another run's result.json, to compare with. @throws SimError `USAGE` */
function readComparedRun(path: string | undefined): ComparedRun | undefined {
  if (path === undefined) return undefined
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as ComparedRun
  } catch (error) {
    throw new SimError('USAGE', `--diff: expected a result.json: ${(error as Error).message}`)
  }
}
