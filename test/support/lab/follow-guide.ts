import { DIST } from '../../../scripts/setup/paths.ts'
import type { LabHost } from './host.ts'

/** Runs commands as a guide has them, in the shop's folder. `env` has `NAME=VALUE`. */
export const followGuide = (
  host: LabHost,
  commands: string,
  env: readonly string[],
): Promise<string> => {
  const script = `serfnode() { node ${DIST}/cli.cjs "$@"; }; cd /srv/shop\n${commands}`
  const variables = ['HOME=/srv/home/root', 'TMPDIR=/srv', ...env]
  return host.exec(['env', '-u', 'DOCKER_HOST', ...variables, 'sh', '-ec', script])
}
