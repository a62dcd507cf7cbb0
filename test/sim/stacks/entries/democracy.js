import Democracy from 'democracy'
import { HOST, HOSTS, INDEX, PORT, probe } from './kit.js'

const peers = HOSTS.map((host) => `${host}:${PORT}`)
const election = new Democracy({ source: peers[INDEX], peers, id: HOST, weight: 10 - INDEX })
probe(() => Boolean(election.leader()))
