import { join } from 'node:path'
import { ensureBuilt } from './build.ts'
import { type DockerCli, imageId } from './docker.ts'
import { ROOT } from './paths.ts'
import type { Steps } from './steps.ts'

/** The images that the tests with Ansible need. Each is built from test/support/ansible/KEY. */
const IMAGES = {
  /** Has Debian's Ansible, so that nobody has to install it. Takes a minute and 50 MB of packages. */
  'control-machine': 'serfnode-ansible-control',
  /** Debian with only sshd. */
  bare: 'serfnode-ansible-bare',
  /** Has the module `docker_compose_v2`, and runs on a host of the lab. */
  'compose-module': 'serfnode-ansible-compose',
}

/** Builds the image unless it is up to date, and returns its name. */
export const ensureAnsibleImage = async (
  which: keyof typeof IMAGES,
  { docker, steps, base }: { docker: DockerCli; steps: Steps; base: string },
  signal: AbortSignal,
): Promise<string> => {
  const build = {
    name: IMAGES[which],
    context: join(ROOT, 'test/support/ansible', which),
    extraInputs: [(await imageId(docker, base)) ?? base],
    args: { BASE: base },
  }
  await ensureBuilt(build, { docker, steps }, signal)
  return build.name
}
