// What storing the specs changes, in words and as progress events. Pure.

import type { ResourceAction, ResourceChange } from '../../lib/terminal/resource-change.ts'
import type { ServicePlan, SettingChange, UpChanges } from './list-changes.ts'
import type { Change } from './step.ts'

const SETTING_NOUNS: Record<SettingChange['kind'], string> = {
  alerts: 'the alert receiver',
  handler: 'the handler',
  schedule: 'the schedule of',
  autoscale: 'the autoscaling of',
  protection: 'the protection of volume',
  route: 'the route',
  acme_dns: 'the DNS provider',
}

export const toChange = (
  verb: string,
  kind: ResourceChange['kind'],
  name: string,
  action: ResourceAction,
  rest = '',
): Change => ({ verb, name, rest, event: { kind, name, action } })

export const describeDeploy = (plan: UpChanges): Change[] => [
  ...(plan.take_over ?? []).flatMap(({ container, volumes }) => [
    { verb: 'take over', name: container, rest: ' from Docker Compose' },
    ...volumes.map((name) => ({ verb: 'keep its volume', name })),
  ]),
  ...plan.networks.map((name) => toChange('create network', 'Network', name, 'create')),
  ...plan.volumes.map((name) => toChange('create volume', 'Volume', name, 'create')),
  ...plan.services.flatMap(describeService),
  ...plan.settings.map((change) => ({
    verb: `${change.action} ${SETTING_NOUNS[change.kind]}`,
    name: change.name,
    rest: describeValues(change),
  })),
]

/** What the list of changes leaves out. */
export const describeUnchanged = ({ services }: UpChanges): string[] => {
  const { length } = services.filter((service) => describeService(service).length === 0)
  return length > 0 ? [`${length} ${length === 1 ? 'service' : 'services'} unchanged`] : []
}

const describeService = (service: ServicePlan): Change[] => {
  const { name, action, release, changes, replicas, runs, restarts_with, awaits_image } = service
  const change = (verb: string, event: ResourceAction, rest?: string): Change =>
    toChange(verb, 'Service', name, event, rest)
  const keys = changes.join(', ')
  const image = awaits_image ? ', and its image if that changes' : ''
  const isScaled = action !== 'create' && replicas.from !== replicas.to
  return [
    action === 'create' &&
      change('create', 'create', replicas.to === 1 ? '' : ` with ${replicas.to} replicas`),
    action === 'update' &&
      change('update', 'recreate', ` to release ${release}: ${keys || 'recreated'}${image}`),
    action === 'configure' &&
      change('change', 'recreate', ` without replacing its containers: ${keys}`),
    awaits_image && action !== 'update' && { verb: 'update', name, rest: ' if its image changes' },
    isScaled && change('scale', 'recreate', ` from ${replicas.from} to ${replicas.to}`),
    service.starts && change('start', 'start'),
    restarts_with &&
      change('restart', 'restart', ` after the update of ${restarts_with.join(', ')}`),
    runs && change('run the job', 'start'),
  ].filter((each) => typeof each === 'object')
}

const describeValues = ({ kind, action, from, to }: SettingChange): string => {
  if (action === 'replace') return ' by one with another URL'
  if (action !== 'change') return kind === 'alerts' ? '' : `: ${to ?? from}`
  if (from !== to) return `: ${to}; before: ${from}`
  if (kind === 'route') return ': its users or its certificate'
  if (kind === 'acme_dns') return ': the values of its variables'
  return kind === 'handler' ? ': its code or options' : ': other keys of its standby'
}
