import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { outcomeJson, type Outcome } from '../runs/outcome.js'
import { SimError } from '../plans/sim-error.js'
import type { Observer } from '../world/observer.js'
import type { MeasuredWorld } from '../runs/run-measurements.js'
import type { SweepEvaluation, SweepReport } from '../runs/sweep.js'
import { csv, junit, pcap, perfetto, shiviz } from './exports.js'
import { runPage, type ScenarioInfo, type ComparedRun } from './run-page.js'
import { MessageRecorder } from './message-recorder.js'
import { RunEventRecorder } from './run-event-recorder.js'
import { sweepCsv, sweepJunit, sweepPage } from './sweep-page.js'

/** The paths of the files to write after a run. Each key is the name of a command-line flag. */
export interface OutputFiles {
  readonly report?: string
  readonly result?: string
  readonly junit?: string
  readonly csv?: string
  readonly shiviz?: string
  readonly perfetto?: string
  readonly pcap?: string
  /**
   * The result file of another run to compare with this run in the report. Unlike the other files,
   * it is read rather than written.
   */
  readonly diff?: string
}

/** The output files that were requested for a run, and the recorders that collect their data. */
export interface Outputs {
  readonly files: OutputFiles
  readonly about: ScenarioInfo
  readonly observers?: (world: MeasuredWorld) => readonly Observer[]
  /**
   * The recorded events of the run. For large clusters, events are recorded only if an output file
   * needs them.
   */
  events?: RunEventRecorder
  recorder?: MessageRecorder
}

/**
 * Largest cluster whose events are recorded by default. Recording a larger one would use too much
 * memory.
 */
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
  ['perfetto', (outcome, recorder) => perfetto(recorder, outcome)],
  ['pcap', (_outcome, recorder) => pcap(recorder)],
]

/**
 * Sets up the recorders needed for the requested output files. `about` is the description of the
 * scenario to show in the report.
 */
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

/**
 * Writes every requested output file of a run. Throws an `OUTPUT` error if a file cannot be
 * written.
 */
export function writeAll(outputs: Outputs, outcome: Outcome): void {
  const { files, recorder } = outputs
  for (const [flag, write] of WRITERS) {
    const path = files[flag]
    if (path !== undefined)
      writeAtomically(path, write(outcome, recorder as MessageRecorder, outputs))
  }
}

/**
 * Writes every requested output file of a sweep. Throws an `OUTPUT` error if a file cannot be
 * written.
 */
export function writeSweep(
  files: Pick<OutputFiles, 'report' | 'result' | 'junit' | 'csv'>,
  json: string,
  report: SweepReport,
  evaluation: SweepEvaluation,
): void {
  if (files.result !== undefined) writeAtomically(files.result, `${json}\n`)
  if (files.report !== undefined) writeAtomically(files.report, sweepPage(report, evaluation))
  if (files.junit !== undefined) writeAtomically(files.junit, sweepJunit(report, evaluation))
  if (files.csv !== undefined) writeAtomically(files.csv, sweepCsv(report))
}

/** Writes to a temporary file and renames it, so that a failed write leaves no partial file. */
function writeAtomically(path: string, content: string | Uint8Array): void {
  const part = `${path}.part`
  try {
    writeFileSync(part, content)
    renameSync(part, path)
  } catch (error) {
    rmSync(part, { force: true })
    throw new SimError(
      'OUTPUT',
      `cannot write ${path}: ${(error as Error).message}; no partial file was left behind`,
    )
  }
}

/**
 * Reads the result file named by `--diff`. Throws a `USAGE` error if it cannot be read or parsed.
 */
function readComparedRun(path: string | undefined): ComparedRun | undefined {
  if (path === undefined) return undefined
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as ComparedRun
  } catch (error) {
    throw new SimError(
      'USAGE',
      `--diff: expected a JSON file written by --result: ${(error as Error).message}`,
    )
  }
}
