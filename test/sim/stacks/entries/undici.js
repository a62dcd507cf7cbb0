import { Pool } from 'undici'
import { PEER_URL, probe, serveOk } from './kit.js'

serveOk()
const pool = new Pool(PEER_URL, { headersTimeout: 5_000 })
probe(async () => (await pool.request({ path: '/', method: 'GET' })).body.text())
