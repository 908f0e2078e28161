// `serfnode host set` and `host settings`: the settings that the nodes of all hosts share.
import type { ApiBody } from '../../../api/schema/components.ts'
import type { HostClient } from '../../../connect/api/host-client.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { pause } from '../../../lib/time.ts'
import { requireOwnCapability } from '../../../operations/hosts/check-capabilities.ts'
import { startHost } from '../../../operations/hosts/host-node.ts'
import { SETTINGS_CAPABILITY } from '../../../spec/service/capabilities.ts'
import { HOST_SETTING_NAMES } from '../../../spec/settings/host-settings.ts'
import { settingList } from '../../../spec/settings/settings.ts'
import { argument, type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'

type SettingsView = ApiBody<'HostSettings'>
type HostStatus = SettingsView['hosts'][number]

const APPLY_TIMEOUT_MS = 90_000
const POLL_MS = 300

const checkRelease = (client: HostClient): Promise<HostClient> =>
  requireOwnCapability(client, SETTINGS_CAPABILITY, 'shared settings')

const parseAssignment = (text: string): [name: string, value: string] => {
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(text) ?? []
  if (name !== undefined) return [name, value.trim()]
  throw new CommandError('usage', 'expected NAME=VALUE, such as log_level=debug')
}

const STATE_TEXTS: Readonly<Record<HostStatus['state'], string | undefined>> = {
  applied: undefined,
  pending: 'has not applied the settings yet',
  unreachable: 'does not answer, and applies the settings when it is back',
  'too-old': 'runs an older Serfnode, and applies the settings once it is updated',
}

const reportHosts = (hosts: readonly HostStatus[], { err }: CommandContext): void => {
  for (const { name, state, problems } of hosts) {
    if (STATE_TEXTS[state]) warn(err, printable(`${name} ${STATE_TEXTS[state]}`))
    for (const problem of problems) warn(err, printable(`${name}: ${problem}`))
  }
}

/** The agents restart meanwhile, this host's too, so a call may fail. */
const awaitApplied = async (client: HostClient, context: CommandContext): Promise<SettingsView> => {
  const progress = createProgress(context.err)
  const deadline = performance.now() + APPLY_TIMEOUT_MS
  try {
    for (; ; await pause(POLL_MS, context.signal)) {
      context.signal.throwIfAborted()
      const isLate = performance.now() > deadline
      const view = await client.get('/v1/settings').catch((error: unknown) => {
        if (isLate) throw error
      })
      const pending = view?.hosts.flatMap(({ name, state }) => (state === 'pending' ? name : []))
      if (view && (isLate || pending?.length === 0)) return view
      if (pending) progress.update(printable(`waiting for ${pending.join(', ')}`))
    }
  } finally {
    progress.done()
  }
}

export const hostSet = defineCommand<{ settings: string[] }>({
  summary: 'change settings of the nodes of all hosts',
  description: `The settings are ${HOST_SETTING_NAMES.join(', ')}, with the values that they have in serfnode.yml, and api_token. Each host publishes the ports itself. The settings outlast upgrades, and new hosts get them too. Containers keep running.`,
  arguments: [
    argument('<settings...>', 'NAME=VALUE; NAME= restores the default, or makes a new api_token'),
  ],
  options: [],
  examples: [
    ['serfnode host set consul=on', "Consul's API, for services with x-serfnode.api"],
    ['serfnode host set metrics_publish=9380', 'metrics at this port of every host'],
    ['serfnode host set log_level=', 'back to the default'],
  ],
  runsIn: 'anywhere',
  run: async (options, context) => {
    const settings = Object.fromEntries(options.settings.map(parseAssignment))
    const client = await checkRelease(await startHost(context))
    await client.post('/v1/settings', { settings })
    const { hosts } = await awaitApplied(client, context)
    reportHosts(hosts, context)
    const applied = hosts.filter(
      ({ state, problems }) => state === 'applied' && problems.length === 0,
    )
    if (applied.length > 0)
      context.err.line(printable(`applied on ${applied.map(({ name }) => name).join(', ')}`))
    return hosts.some(({ state, problems }) => state === 'pending' || problems.length > 0) ? 1 : 0
  },
})

const describeDefault = (name: string): string => {
  const setting = settingList.find((each) => each.name === name)
  return `${setting?.defaultText ?? setting?.default} (default)`
}

export const hostSettings = defineCommand<{ json?: boolean; token?: boolean }>({
  summary: 'show the settings of the nodes of all hosts',
  arguments: [],
  options: [option('--token', 'print only the token of the published APIs'), jsonOption()],
  examples: [['serfnode host settings', 'the settings, and the hosts that have not applied them']],
  runsIn: 'anywhere',
  run: async ({ json, token }, context) => {
    const view = await (await checkRelease(await requireHost(context))).get('/v1/settings')
    const { api_token, ...settings } = view.settings
    if (token && api_token === undefined) {
      throw new CommandError('not-found', 'there is no token, because no API is published', {
        hint: 'publish it with: serfnode host set api_publish=7381',
      })
    }
    if (token) context.out.line(printable(api_token ?? ''))
    else if (json) context.out.line(JSON.stringify({ settings, hosts: view.hosts }, null, 2))
    else {
      const width = Math.max(...HOST_SETTING_NAMES.map(({ length }) => length))
      for (const name of HOST_SETTING_NAMES)
        context.out.line(
          printable(`${name.padEnd(width)}  ${settings[name] ?? describeDefault(name)}`),
        )
      reportHosts(view.hosts, context)
    }
    return 0
  },
})
