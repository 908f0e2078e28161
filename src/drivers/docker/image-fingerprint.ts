import { createHash } from 'node:crypto'
import type { ImageInspect } from './client.ts'

/**
 * What two equal images have in common: layers, date and settings. Their ids may differ, since engines that
 * keep images in containerd compute them in another way.
 */
export const imageFingerprint = ({ Created, RootFS, Config }: ImageInspect): string => {
  const { Env, Entrypoint, Cmd, Labels, User = '', WorkingDir = '' } = Config
  const settings = [Env, Entrypoint, Cmd, Object.entries(Labels).sort(), User, WorkingDir]
  const all = JSON.stringify([Date.parse(Created), RootFS.Layers, settings])
  return createHash('sha256').update(all).digest('hex')
}
