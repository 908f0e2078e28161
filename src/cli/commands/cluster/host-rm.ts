import type { SshLoginOptions } from '../../../connect/engine/ssh-engine.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { shellQuote } from '../../../lib/strings.ts'
import { describeRemoval, toRemovalJson } from '../../../operations/hosts/lost/describe-removal.ts'
import {
  forgetHost,
  type HostRemoval,
  prepareRemoval,
} from '../../../operations/hosts/lost/forget-host.ts'
import { requireConsent } from '../../../operations/streams/confirm.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { sshLoginOptions } from '../../options/hosts.ts'
import { parseSshAddress } from './host-add.ts'

type HostRmOptions = Omit<SshLoginOptions, 'ip'> & {
  name: string
  replace?: string
  docker?: boolean
  promote?: boolean
  dryRun?: boolean
  json?: boolean
  yes?: boolean
}

export const hostRm = defineCommand<HostRmOptions>({
  summary: 'remove or replace a host that will not come back',
  description:
    'Shows what the removal means for all projects, and asks once. Then starts the services of that host on their copies, removes it, and waits until they run. A service without a copy starts with empty volumes. If the machine comes back, it stays out until it is added again. For a host that is up, use serfnode leave. See docs/operate/dead-server.md.',
  arguments: [argument('<name>', 'the host')],
  options: [
    option(
      '--replace <address>',
      'add the machine [USER@]HOST[:PORT] in its place, with its labels',
    ),
    ...sshLoginOptions(),
    option('--docker', 'install Docker on the new machine first (Debian, Ubuntu)'),
    option('--promote', 'promote the copies; the default, except for --yes without --replace'),
    option('--no-promote', 'let services that have a copy wait for serfnode promote'),
    option('--dry-run', 'only show the plan'),
    option('--json', 'with --dry-run: print JSON'),
    option('-y, --yes', 'do not ask for confirmation'),
  ],
  examples: [
    ['serfnode host rm h2', 'after its disk has died'],
    ['serfnode host rm h2 --replace root@10.0.0.9', 'a new server takes its place'],
    ['serfnode host rm h2 --promote --yes', 'in a script'],
  ],
  runsIn: 'anywhere',
  run: async (options, context) => {
    assertUsage(options)
    const {
      name,
      replace,
      docker: installsDocker = false,
      promote,
      dryRun,
      json,
      yes,
      ...login
    } = options
    // Scripts may run `promote` themselves after --yes, and may choose the copy.
    const promotes = promote ?? (!yes || replace !== undefined)
    const replacement =
      replace === undefined
        ? undefined
        : { login: { ...login, ...parseSshAddress(replace, login.user) }, installsDocker }
    const removal = await prepareRemoval({ name, promotes, replacement }, context)
    const { plan, wording } = removal
    const screen = dryRun ? context.out : context.err
    if (json) screen.print(JSON.stringify(toRemovalJson(plan, wording), null, 2))
    else for (const line of describeRemoval(plan, wording)) screen.line(line)
    if (promote === undefined && !promotes && plan.effects.some((effect) => 'copy' in effect))
      context.err.line('--yes alone promotes no copy; --promote --yes does')
    assertNotRefused(removal)
    if (dryRun) return 0
    if (!yes)
      await requireConsent(`${name} will be removed for good`, toCommand(options, removal), context)
    await forgetHost(removal, context)
    return 0
  },
})

const assertUsage = ({ replace, docker, key, acceptNew, dryRun, json }: HostRmOptions): void => {
  if (json && !dryRun) throw new CommandError('usage', '--json needs --dry-run')
  if (replace === undefined && (docker || key || acceptNew))
    throw new CommandError('usage', '--docker, --key and --accept-new need --replace')
}

const assertNotRefused = ({ name, plan, wording }: HostRemoval): void => {
  const refused = plan.effects.flatMap(({ type, services }) => (type === 'refused' ? services : []))
  if (refused.length === 0) return
  throw new CommandError(
    'conflict',
    `${refused.join(', ')} cannot be promoted, so nothing was changed`,
    {
      hint: `remove the cause, and repeat this command; or promote later: ${wording.serfnode} host rm ${name} --no-promote`,
    },
  )
}

/** With `--yes` it carries out the plan that was shown. */
const toCommand = (
  { name, replace, user, key, docker }: HostRmOptions,
  { plan, promotes, wording }: HostRemoval,
): string => {
  const needsFlag = !replace && plan.effects.some(({ type }) => type === 'promote')
  const words = [
    name,
    replace ? ['--replace', replace] : [],
    replace && user !== 'root' ? ['--user', user] : [],
    key ? ['--key', key] : [],
    docker ? '--docker' : [],
    needsFlag ? '--promote' : [],
    promotes ? [] : '--no-promote',
  ]
  return `${wording.serfnode} host rm ${words.flat().map(shellQuote).join(' ')}`
}
