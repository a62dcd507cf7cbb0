export {
  DatagramCipher,
  MixedModeDatagramCipher,
  ENCRYPTION_OVERHEAD_BYTES,
  type CipherRuntime,
} from './sealed-datagrams.js'
export { SigningIdentity, newIdentity, type TrustedKeys } from './identity.js'
export { KeyringFile, keyLines, readKeyring, writeKeyring } from './keyring.js'
export { type Key, parseKey, Keyring, newKey } from './keyring.js'
export { isEncryptedFrame, NO_KEYS_REFUSAL, readRefusal, type KeyRefusal } from './sealed-stream.js'
export { EncryptedTransport } from './sealed-transport.js'
