import t from 'tap'
import { repeatOn } from './semantics.js'

// Repeats the tests of HTTP semantics on the peer port, without and with TLS.

repeatOn(t, 'port')
repeatOn(t, 'tls')
