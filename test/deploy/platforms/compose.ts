import { execFileSync } from 'node:child_process'
import t from 'tap'
import { programNamed } from '../../support/programs.js'
import { documentsIn, sectionOf } from './files.js'

// Validates the Compose files with Docker Compose, which needs no container engine for this. To run
// this file, use `npm run test:soak compose`.

const compose = programNamed('docker-compose')

function resolved(file: unknown): any {
  const args = '--project-directory deploy --file - config --format json'.split(' ')
  const input = JSON.stringify(file)
  return JSON.parse(execFileSync(compose, args, { input, encoding: 'utf8', stdio: 'pipe' }))
}

t.test('every Compose file is valid, and has no setting that prevents scaling', async (t) => {
  const files = ['deploy/compose.yaml', sectionOf('Compose'), sectionOf('Swarm')].flatMap(
    documentsIn,
  )
  t.equal(files.length, 3)
  for (const file of files) {
    for (const [name, service] of Object.entries<any>(resolved(file).services)) {
      const unique = /"(container_name|hostname|ipv[46]_address|published)"|--id|--advertise/
      t.notMatch(JSON.stringify(service), unique, name)
    }
  }
  const misspelt = { services: { shop: { image: 'shop', stop_grace: '1s' } } }
  t.throws(() => resolved(misspelt), /stop_grace/, 'an invalid file is rejected')
})
