// Records which code of lib/, sim/ and the self-tests this thread runs, in the folder that COVERAGE_FOLDER names.
// Unlike NODE_V8_COVERAGE, this module does not slow down child processes that run dist/.
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector'

const { COVERAGE_FOLDER } = process.env
const SOURCES = ['lib', 'sim', 'test/self-tests'].map(
  (folder) => new URL(`../../${folder}/`, import.meta.url).href,
)
const isSource = ({ url }) => url.endsWith('.ts') && SOURCES.some((path) => url.startsWith(path))

const session = new Session()
session.connect()
session.post('Profiler.enable')
session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })

process.on('exit', () => {
  session.post('Profiler.takePreciseCoverage', (error, coverage) => {
    if (error) throw error
    const result = coverage.result.filter(isSource)
    writeFileSync(`${COVERAGE_FOLDER}/${randomUUID()}.json`, JSON.stringify({ result }))
  })
})
