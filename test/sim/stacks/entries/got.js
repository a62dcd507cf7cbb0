import got from 'got'
import { PEER_URL, probe, serveOk } from './kit.js'

serveOk()
probe(() => got(PEER_URL, { timeout: { request: 5_000 } }).text())
