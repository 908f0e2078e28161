import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { writeDurable } from '../../lib/files.ts'
import { readJson, setAside } from '../../lib/state-file.ts'
import { ClusterError } from '../cluster-error.ts'
import { BallotSchema, ProposalSchema, RetiredSchema } from './replace/messages.ts'
import type { SecretState } from './replace/secret-state.ts'
import { KeyEpochSchema, SECRET_BYTES, toKeyEpochs } from './secret.ts'

/** A node's persistent state, with mode 0700. It is in the container's layer or in a volume. */
export const STATE_DIR = '/var/lib/serfnode'
export const SECRET_FILE = 'secret.json'

/** The file includes the cluster name, so that other nodes on the engine can find their own. */
export type SavedSecret = SecretState & { cluster: string }

export const serializeSecret = (saved: SavedSecret): string => {
  const { cluster, epoch, epochs, retired, promised, accepted } = saved
  const secret = saved.secret.toString('base64')
  return `${JSON.stringify({ cluster, secret, epoch, epochs, retired, promised, accepted })}\n`
}

const SecretFileSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    cluster: v.string(),
    secret: v.pipe(
      v.string(),
      v.transform((base64) => Buffer.from(base64, 'base64')),
      v.check((bytes) => bytes.length === SECRET_BYTES),
    ),
    epoch: KeyEpochSchema,
    // Files from before key rotation have only `epoch`.
    epochs: v.optional(v.array(KeyEpochSchema)),
    retired: v.optional(RetiredSchema),
    promised: v.optional(BallotSchema),
    accepted: v.optional(ProposalSchema),
  }),
)

/** Parses the output of `serializeSecret`. Throws the ClusterError `state` if it is damaged. */
export const parseSecret = (text: string, source: string): SavedSecret => {
  const result = v.safeParse(SecretFileSchema, text)
  if (result.success) {
    const { epoch, epochs, ...rest } = result.output
    return { ...rest, ...toKeyEpochs(epoch, epochs) }
  }
  // The parser's issues are not passed on, because they quote the file and so the secret.
  throw new ClusterError('state', `read the secret of ${source}: the file is damaged`, {
    facts: { file: SECRET_FILE },
  })
}

/** A damaged file stays in place, so that the node founds no cluster when it starts again. */
export const readSecret = async (dir = STATE_DIR): Promise<SavedSecret | undefined> => {
  const read = await readJson(join(dir, SECRET_FILE))
  return read && parseSecret('json' in read ? JSON.stringify(read.json) : '', dir)
}

/** Call this once there is a secret to save in its place. */
export const backUpDamagedSecret = async (dir = STATE_DIR): Promise<void> => {
  const path = join(dir, SECRET_FILE)
  if (await readJson(path)) await setAside(path, 'it holds no valid secret')
}

export const saveSecret = async (saved: SavedSecret, dir = STATE_DIR): Promise<void> => {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  await writeDurable(join(dir, SECRET_FILE), serializeSecret(saved), 0o600)
}

/** Exists in a host's node if other hosts should be able to reach it. */
export const OPEN_TO_HOSTS_FILE = `${STATE_DIR}/open`
