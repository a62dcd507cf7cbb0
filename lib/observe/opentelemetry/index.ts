export { meterCluster } from './metrics.js'
export { traceMessages } from './traces.js'
