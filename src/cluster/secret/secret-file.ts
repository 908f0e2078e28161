import { mkdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists, writeDurable } from '../../lib/files.ts'
import { ClusterError } from '../membership/cluster-error.ts'
import { type ClusterSecret, isKeyEpoch, SECRET_BYTES, toKeyEpochs } from './secret.ts'

/** The folder of a node's own state: 0700, in the container's layer or a volume mounted there. */
export const STATE_DIR = '/var/lib/serfnode'
export const SECRET_FILE = 'secret.json'

/** A secret as a node keeps it: with the cluster's name, so that others on the engine find theirs. */
export type SavedSecret = ClusterSecret & { cluster: string }

export const serializeSecret = ({ cluster, secret, epoch, epochs }: SavedSecret): string =>
  `${JSON.stringify({ cluster, secret: secret.toString('base64'), epoch, epochs })}\n`

/** Reads what `serializeSecret` wrote. Throws ClusterError `state` without repeating the text. */
export const parseSecret = (text: string, where: string): SavedSecret => {
  try {
    // A file of before there were several epochs has one alone.
    const { cluster, secret, epoch, epochs = [] } = JSON.parse(text)
    const bytes = Buffer.from(String(secret), 'base64')
    const isRing = isKeyEpoch(epoch) && Array.isArray(epochs) && epochs.every(isKeyEpoch)
    if (typeof cluster === 'string' && bytes.length === SECRET_BYTES && isRing) {
      return { cluster, secret: bytes, ...toKeyEpochs(epoch, epochs) }
    }
  } catch {
    // The parser's message would quote the file, secret included.
  }
  throw new ClusterError('state', `read the secret of ${where}: the file is damaged`, {
    facts: { file: SECRET_FILE },
  })
}

export const readSecret = async (dir = STATE_DIR): Promise<SavedSecret | undefined> => {
  const text = await readFileIfExists(join(dir, SECRET_FILE))
  return text === undefined ? undefined : parseSecret(text, dir)
}

/** Keeps what cannot be read beside its place: somebody may yet mend it. */
export const backUpDamagedSecret = async (dir = STATE_DIR): Promise<void> => {
  const path = join(dir, SECRET_FILE)
  await rename(path, `${path}.damaged`).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
}

export const saveSecret = async (kept: SavedSecret, dir = STATE_DIR): Promise<void> => {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  await writeDurable(join(dir, SECRET_FILE), serializeSecret(kept), 0o600)
}

/** There in the node of a host that other hosts are to reach. */
export const OPEN_TO_HOSTS_FILE = `${STATE_DIR}/open`
