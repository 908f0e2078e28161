import { join } from 'node:path'
import { ensureBuilt } from './build.ts'
import { type DockerCli, imageId } from './docker.ts'
import { ROOT } from './paths.ts'
import type { Steps } from './steps.ts'

/** What the tests of `deploy/` need besides; each is made of a folder of its name. */
const IMAGES = {
  /** Debian's Ansible, so that nobody has to install it: a minute, and 50 MB of packages. */
  desk: 'serfnode-ansible-desk',
  /** A Debian that has nothing yet. */
  bare: 'serfnode-ansible-bare',
}

/** Builds an image when it is not there, and gives its name. */
export const ensureAnsibleImage = async (
  which: keyof typeof IMAGES,
  { docker, steps, base }: { docker: DockerCli; steps: Steps; base: string },
  signal: AbortSignal,
): Promise<string> => {
  const wish = {
    name: IMAGES[which],
    context: join(ROOT, 'test/support/ansible', which),
    facts: [(await imageId(docker, base)) ?? base],
    args: { BASE: base },
  }
  await ensureBuilt(wish, { docker, steps }, signal)
  return wish.name
}
