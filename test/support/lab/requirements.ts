import { accessSync, constants } from 'node:fs'
import { join } from 'node:path'
import { systemPath } from '../../../scripts/setup/system-path.ts'
import { LabError } from './errors.ts'

/** The required programs, each with its Debian and Ubuntu package. */
const PROGRAMS: Record<string, string> = {
  docker: 'docker.io',
  dockerd: 'docker.io',
  ip: 'iproute2',
  iptables: 'iptables',
  'iptables-restore': 'iptables',
  nsenter: 'util-linux',
  unshare: 'util-linux',
  mount: 'mount',
  timeout: 'coreutils',
}

const isInstalled = (program: string): boolean =>
  systemPath()
    .split(':')
    .filter(Boolean)
    .some((folder) => {
      try {
        accessSync(join(folder, program), constants.X_OK)
        return true
      } catch {
        return false // not in this folder
      }
    })

/** Why this machine cannot run a lab, if so. The parameters are for tests. */
export const findUnmetRequirement = ({
  uid = process.getuid?.(),
  has = isInstalled,
}: {
  uid?: number | undefined
  has?: (program: string) => boolean
} = {}): LabError | undefined => {
  if (process.platform !== 'linux' || uid !== 0) {
    return new LabError('not_root', 'a lab of hosts needs Linux and root: network namespaces')
  }
  const missing = Object.keys(PROGRAMS).filter((program) => !has(program))
  if (missing.length === 0) return undefined
  const packages = [...new Set(missing.map((program) => PROGRAMS[program]))].join(' ')
  const text = `a lab of hosts needs ${missing.join(', ')} (apt-get install ${packages})`
  return new LabError('program_missing', text)
}

/** For `describe(..., { skip })`: why this machine cannot run a lab, or false. In CI it throws instead. */
export const noLab = (problem = findUnmetRequirement(), env = process.env): string | false => {
  if (problem && env['CI']) throw problem
  return problem?.message ?? false
}

export const checkMachine = (): void => {
  const problem = findUnmetRequirement()
  if (problem) throw problem
}
