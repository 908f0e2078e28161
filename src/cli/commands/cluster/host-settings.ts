import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { listWarnings } from '../../../lib/steps.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import {
  applyHostSettings,
  findLaterEffect,
  readHostSettings,
  type SettingsView,
  selectStatuses,
} from '../../../operations/hosts/host-settings.ts'
import {
  findPemCertificates,
  INGRESS_SYNTAX,
  listInvalidSettings,
} from '../../../spec/ingress/settings.ts'
import {
  HOST_SETTING_NAMES,
  IMAGE_CLEANUP,
  INGRESS_SETTING_NAMES,
  isIngressSetting,
} from '../../../spec/settings/host-settings.ts'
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
}

const reportHosts = (hosts: readonly HostStatus[], context: CommandContext): void => {
  const { err } = context
  for (const { name, state, problems, steps } of hosts) {
    if (STATE_TEXTS[state]) warn(err, `${name} ${STATE_TEXTS[state]}`)
    for (const problem of listWarnings({ warnings: problems, steps }, commandPrefix(context)))
      warn(err, `${name}: ${problem}`)
  }
}

export const hostSet = defineCommand<{ settings: string[] }>({
  summary: 'change settings of the nodes of all hosts',
  description: `The settings outlast upgrades, and new hosts get them too. Containers keep running.\n\nThese take the same values as in serfnode.yml: ${HOST_SETTING_NAMES.join(', ')}. Each host publishes the ports itself. api_token is the token of the published APIs.\n\nThese are for x-serfnode.ingress: ${INGRESS_SETTING_NAMES.join(', ')}. acme_ca names a file on this machine. A change of ingress_ports or ingress_ipv6 replaces the HTTPS proxies. See docs/reference/ingress.md.\n\n${IMAGE_CLEANUP} is on or off: whether hosts remove the images that no release needs, and old build cache when a disk is nearly full.`,
  arguments: [
    argument('<settings...>', 'NAME=VALUE; NAME= restores the default, or makes a new api_token'),
  ],
  options: [],
  examples: [
    ['serfnode host set consul=on', "Consul's API, for services with x-serfnode.api"],
    ['serfnode host set metrics_publish=9380', 'metrics at this port of every host'],
    ['serfnode host set ingress_ports=8080,8443', 'move every site off ports 80 and 443'],
    ['serfnode host set floating_address=192.168.1.50', 'one living host has this address'],
    ['serfnode host set log_level=', 'back to the default'],
  ],
  runsIn: 'anywhere',
  run: async (options, context) => {
    const settings = Object.fromEntries(options.settings.map(parseAssignment))
    const view = await applyHostSettings(settings, context)
    const { hosts } = view
    reportHosts(hosts, context)
    const applied = hosts.filter(
      ({ state, problems }) => state === 'applied' && problems.length === 0,
    )
    if (applied.length > 0)
      context.err.line(`applied on ${applied.map(({ name }) => name).join(', ')}`)
    for (const [name, value] of Object.entries(settings)) {
      const effect = findLaterEffect(name, view, commandPrefix(context))
      if (effect)
        context.err.line(
          `${name} is ${value ? 'stored' : 'reset'}, and takes effect with ${effect}`,
        )
      else if (name === 'floating_address' && value)
        context.err.line(`floating_address is ${describeSetting(name, view)}`)
    }
    return hosts.some(({ state, problems }) => state === 'pending' || problems.length > 0) ? 1 : 0
  },
})

const SHOWN_NAMES = [...HOST_SETTING_NAMES, ...INGRESS_SETTING_NAMES, IMAGE_CLEANUP]

const describeSetting = (name: string, { settings, ingress }: SettingsView): string => {
  const value = settings[name]
  if (value === undefined) return describeDefault(name)
  if (isIngressSetting(name) && listInvalidSettings({ [name]: value }).length > 0)
    return `invalid; set it to ${INGRESS_SYNTAX[name].expected}`
  if (name === 'acme_ca')
    return findPemCertificates(value).length === 1 ? 'a certificate' : 'certificates'
  if (name !== 'floating_address') return value
  if (!ingress) return `${value}, unused until there is a route`
  return `${value}, held by ${ingress.floating_holders.join(' and ') || 'no host'}`
}

const describeDefault = (name: string): string => {
  if (name === IMAGE_CLEANUP) return 'on (default)'
  if (isIngressSetting(name)) return `${INGRESS_SYNTAX[name].defaultText} (default)`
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
        hint: [{ text: 'publish it with', command: 'serfnode host set api_publish=7381' }],
      })
    }
    if (token) context.out.line(api_token ?? '')
    else if (json) context.out.print(JSON.stringify({ ...view, settings }, null, 2))
    else {
      const width = Math.max(...SHOWN_NAMES.map(({ length }) => length))
      for (const name of SHOWN_NAMES)
        context.out.line(`${name.padEnd(width)}  ${describeSetting(name, view)}`)
      reportHosts(selectStatuses(view, SHOWN_NAMES), context)
    }
    return 0
  },
})
