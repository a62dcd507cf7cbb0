// Both templates share this file, and `gyre init` writes its content here.
export { Settings } from '../../new-service/src/settings.js'
