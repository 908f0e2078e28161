/*
 * The ping of memberlist, Serf's gossip layer. A member acknowledges it to the sender's address, and
 * learns nothing from it.
 *
 *   plain:      type 0 | MessagePack {"SeqNo": 1}
 *   encrypted:  version 1 | nonce (12) | AES-GCM of the above | tag (16)
 */
import { type CipherGCMTypes, createCipheriv, randomBytes } from 'node:crypto'

const PING = Buffer.from('\x00\x81\xa5SeqNo\x01', 'latin1')
const ENCRYPTION_VERSION = 1

/** `key` is in base64, and absent if gossip is not encrypted. */
export const encodeGossipPing = (key: string | undefined): Buffer => {
  if (key === undefined) return PING
  const [secret, nonce] = [Buffer.from(key, 'base64'), randomBytes(12)]
  const cipher = createCipheriv(`aes-${secret.length * 8}-gcm` as CipherGCMTypes, secret, nonce)
  const encrypted = [cipher.update(PING), cipher.final(), cipher.getAuthTag()]
  return Buffer.concat([Buffer.of(ENCRYPTION_VERSION), nonce, ...encrypted])
}
