import t from 'tap'
import { PeerAddresses } from '../../../lib/adapters/http/peer-addresses.js'

/** Resolves with the address of a member that has provided `response`, and then stops responding. */
async function fallbackOf(response: string, instance: string): Promise<string | undefined> {
  const responses = [response, '']
  const peers = { live: () => ({}), request: async () => Buffer.from(responses.shift()!) }
  const addresses = new PeerAddresses({ on() {}, peers } as never, 'preferred')
  const member = { id: 'a', endpoint: '10.0.0.1:7946', incarnation: 1, instance: 'first' }
  await addresses.of(member as never)
  return addresses.of({ ...member, incarnation: 2, instance } as never)
}

t.test("a process does not inherit its predecessor's need for plaintext", async (t) => {
  t.equal(await fallbackOf(':8080', 'first'), 'http://10.0.0.1:8080')
  t.equal(await fallbackOf(':8080', 'second'), undefined)
  t.equal(await fallbackOf('https://:8080', 'second'), 'https://10.0.0.1:8080')
})
