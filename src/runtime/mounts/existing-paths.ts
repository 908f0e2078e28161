// Finds out which paths an engine's host has, without creating any.

import { hasCause } from '../../drivers/docker/causes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { MountSpec } from '../../drivers/docker/container-types.ts'
import { isPodman } from '../../drivers/docker/engine-features.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { withHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { runAttachedHelper } from '../attached-helper.ts'
import { LABEL } from '../labels.ts'
import { findHelperImage, PATH_HELPER } from './path-helper.ts'

const TEST_PATHS = embedScript('./test-paths.pl', import.meta.url)
const TIMEOUT_MS = 60_000

/** `path` may also be the name of a volume that exists. */
export const toMount = (path: string, index = 0): MountSpec => ({
  Type: path.startsWith('/') ? 'bind' : 'volume',
  Source: path,
  Target: `/paths/${index}`,
  ReadOnly: true,
})

export const isMissingPath = (error: unknown): boolean =>
  hasCause(error, 'no-bind-source') || hasCause(error, 'bind-unreachable')

/** Docker refuses a mount whose source is missing, but Podman creates a folder there. */
export const createsMissingPaths = async (docker: Docker): Promise<boolean> =>
  isPodman(await docker.version())

export const hasPath = async (docker: Docker, path: string): Promise<boolean> =>
  (await listExistingPaths(docker, [path])).length > 0

export const listExistingPaths = async (
  docker: Docker,
  paths: readonly string[],
  helperImage?: string,
): Promise<string[]> => {
  const image = helperImage ?? (await findHelperImage(docker))
  const exists = (await createsMissingPaths(docker))
    ? await testInRoot(docker, image, paths)
    : await Promise.all(paths.map((path) => canMount(docker, image, path)))
  return paths.filter((_, index) => exists[index])
}

const canMount = (docker: Docker, image: string, path: string): Promise<boolean> => {
  const config = helperConfig({
    Image: image,
    Labels: { [LABEL.helper]: PATH_HELPER },
    HostConfig: { NetworkMode: 'none', Mounts: [toMount(path)] },
  })
  return withHelper(docker, { config }, async () => true).catch((error: unknown) => {
    if (isMissingPath(error)) return false
    throw error
  })
}

/** The helper changes its root, so that links resolve as they do on the host. */
const testInRoot = async (docker: Docker, image: string, paths: readonly string[]) => {
  const host = { Binds: ['/:/paths/0:ro,rbind'], CapAdd: ['DAC_OVERRIDE', 'SYS_CHROOT'] }
  const helper = {
    purpose: PATH_HELPER,
    image,
    command: ['perl', '-e', TEST_PATHS, ...paths],
    host,
  }
  const digits = await runAttachedHelper(docker, helper, deadlineSignal(TIMEOUT_MS))
  if (digits.length !== paths.length) throw new Error('the check of the paths has not answered')
  return [...digits].map((digit) => digit === '1')
}
