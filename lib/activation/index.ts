export { Activation, ActivationTable } from './activation-table.js'
