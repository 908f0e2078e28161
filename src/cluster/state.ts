import { mkdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { readIfThere, writeLasting } from '../lib/files.ts'
import { ClusterError } from './cluster-error.ts'
import { epochsOf, isEpoch, SECRET_BYTES, type Secret } from './secret.ts'

/** The folder of a node's own state: 0700, in the container's layer or a volume mounted there. */
export const STATE_DIR = '/var/lib/serfnode'
export const SECRET_FILE = 'secret.json'

/** A secret as a node keeps it: with the cluster's name, so that others on the engine find theirs. */
export type KeptSecret = Secret & { cluster: string }

export const serializeSecret = ({ cluster, secret, epoch, epochs }: KeptSecret): string =>
  `${JSON.stringify({ cluster, secret: secret.toString('base64'), epoch, epochs })}\n`

/** Reads what `serializeSecret` wrote. Throws ClusterError `state` without repeating the text. */
export const parseSecret = (text: string, where: string): KeptSecret => {
  try {
    // A file of before there were several epochs has one alone.
    const { cluster, secret, epoch, epochs = [] } = JSON.parse(text)
    const bytes = Buffer.from(String(secret), 'base64')
    const isRing = isEpoch(epoch) && Array.isArray(epochs) && epochs.every(isEpoch)
    if (typeof cluster === 'string' && bytes.length === SECRET_BYTES && isRing) {
      return { cluster, secret: bytes, ...epochsOf(epoch, epochs) }
    }
  } catch {
    // The parser's message would quote the file, secret included.
  }
  throw new ClusterError('state', `read the secret of ${where}: the file is damaged`, {
    facts: { file: SECRET_FILE },
  })
}

export const readSecret = async (dir = STATE_DIR): Promise<KeptSecret | undefined> => {
  const text = await readIfThere(join(dir, SECRET_FILE))
  return text === undefined ? undefined : parseSecret(text, dir)
}

/** Keeps what cannot be read beside its place: somebody may yet mend it. */
export const setDamagedAside = async (dir = STATE_DIR): Promise<void> => {
  const path = join(dir, SECRET_FILE)
  await rename(path, `${path}.damaged`).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
}

export const saveSecret = async (kept: KeptSecret, dir = STATE_DIR): Promise<void> => {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  await writeLasting(join(dir, SECRET_FILE), serializeSecret(kept), 0o600)
}

/** There in the node of a host that other hosts are to reach. */
export const OPEN_FILE = `${STATE_DIR}/open`
