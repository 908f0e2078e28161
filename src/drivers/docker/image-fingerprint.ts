import { createHash } from 'node:crypto'
import type { ImageInspect } from './client.ts'

/**
 * A hash of an image's layers, date and settings, equal on every engine. Image ids are not, because
 * engines with the containerd image store compute them differently.
 */
export const imageFingerprint = ({ Created, RootFS, Config }: ImageInspect): string => {
  const { Env, Entrypoint, Cmd, Labels, User = '', WorkingDir = '' } = Config
  const settings = [Env, Entrypoint, Cmd, Object.entries(Labels).sort(), User, WorkingDir]
  const content = JSON.stringify([Date.parse(Created), RootFS.Layers, settings])
  return createHash('sha256').update(content).digest('hex')
}
