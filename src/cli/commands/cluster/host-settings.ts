import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import {
  applyHostSettings,
  readHostSettings,
  type SettingsView,
} from '../../../operations/hosts/host-settings.ts'
import { HOST_SETTING_NAMES } from '../../../spec/settings/host-settings.ts'
import { settingList } from '../../../spec/settings/settings.ts'
import { argument, type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'

type HostStatus = SettingsView['hosts'][number]

const parseAssignment = (text: string): [name: string, value: string] => {
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(text) ?? []
  if (name !== undefined) return [name, value.trim()]
  throw new CommandError('usage', 'expected NAME=VALUE, such as log_level=debug')
}

const STATE_TEXTS: Readonly<Record<HostStatus['state'], string | undefined>> = {
  applied: undefined,
  pending: 'has not applied the settings yet',
  unreachable: 'does not answer, and applies the settings when it is back',
  'too-old': 'runs an older Serfnode, and applies the settings after: serfnode upgrade',
}

const reportHosts = (hosts: readonly HostStatus[], { err }: CommandContext): void => {
  for (const { name, state, problems } of hosts) {
    if (STATE_TEXTS[state]) warn(err, printable(`${name} ${STATE_TEXTS[state]}`))
    for (const problem of problems) warn(err, printable(`${name}: ${problem}`))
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
    const { hosts } = await applyHostSettings(settings, context)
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
    const view = await readHostSettings(context)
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
