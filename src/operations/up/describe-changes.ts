// The plan of an `up` in words. Pure.

import type { ResourceAction, ResourceChange } from '../../lib/terminal/resource-change.ts'
import type { ServicePlan, SettingChange, UpChanges } from './list-changes.ts'

/** Reads as `VERB NAME` and then `rest`. */
type PlanStep = readonly [verb: string, name: string, rest?: string]

type Mood = 'would' | 'will'

const IMAGE_VERBS = { pull: 'pull', build: 'build', 'pull-or-build': 'pull or else build' }

const SETTING_NOUNS: Record<SettingChange['kind'], string> = {
  alerts: 'the alert receiver',
  handler: 'the handler',
  schedule: 'the schedule of',
  autoscale: 'the autoscaling of',
  protection: 'the protection of volume',
  route: 'the route',
  acme_dns: 'the DNS provider',
}

/** For a dry run: one line for each change, in the order in which `up` makes them. */
export const describePlan = (plan: UpChanges): string[] => {
  const lines = listSteps(plan, 'would').map((step) => `would ${formatStep(step)}`)
  const kept = plan.orphans.filter(({ is_removed }) => !is_removed).map(({ name }) => name)
  return [
    ...(lines.length > 0 ? lines : [`${plan.project} would not change`]),
    ...(kept.length > 0
      ? [`no longer in the file: ${kept.join(', ')}; to remove: --remove-orphans`]
      : []),
  ]
}

/** For `up` itself: the same changes, of which those that differ only in the name share a line. */
export const summarizePlan = (plan: UpChanges): string[] => {
  const merged = new Map<string, PlanStep>()
  for (const [verb, name, rest = ''] of listSteps(plan, 'will')) {
    const [, earlier] = merged.get(verb + rest) ?? []
    merged.set(verb + rest, [verb, earlier ? `${earlier}, ${name}` : name, rest])
  }
  return [...merged.values()].map((step) => `will ${formatStep(step)}`)
}

/** What the list of changes leaves out. */
export const listPlanNotes = ({ services, settings }: UpChanges): string[] => {
  const { length } = services.filter((service) => listServiceSteps(service).length === 0)
  return [
    ...(length > 0 ? [`${length} ${length === 1 ? 'service' : 'services'} unchanged`] : []),
    ...(settings
      ? []
      : ['the node of this host is too old to compare alerts, handlers and variables']),
  ]
}

const formatStep = ([verb, name, rest = '']: PlanStep): string => `${verb} ${name}${rest}`

const toSteps = (verb: string, names: readonly string[]): PlanStep[] =>
  names.map((name) => [verb, name])

const listSteps = (plan: UpChanges, mood: Mood): PlanStep[] => [
  ...toSteps('start the node of', plan.starts_node ? ['this host'] : []),
  ...plan.images.map(({ image, action }): PlanStep => [`${IMAGE_VERBS[action]} image`, image]),
  ...toSteps(
    'remove',
    plan.orphans.flatMap(({ name, is_removed }) => (is_removed ? name : [])),
  ),
  ...(plan.take_over ?? []).flatMap(({ container, volumes }): PlanStep[] => [
    ['take over', container, ' from Docker Compose'],
    ...toSteps('keep its volume', volumes),
  ]),
  ...toSteps('create network', plan.networks),
  ...toSteps('create volume', plan.volumes),
  ...plan.services.flatMap((service) => listServiceSteps(service, mood)),
  ...(plan.settings ?? []).map(toSettingStep),
]

const listServiceSteps = (service: ServicePlan, mood: Mood = 'will'): PlanStep[] => {
  const { name, action, release, changes, replicas, runs, restarts_with, awaits_image } = service
  const keys = changes.join(', ')
  const image = awaits_image ? ', and its image if that changes' : ''
  const isScaled = action !== 'create' && replicas.from !== replicas.to
  const steps: (PlanStep | false | undefined)[] = [
    action === 'create' && [
      'create',
      name,
      replicas.to === 1 ? '' : ` with ${replicas.to} replicas`,
    ],
    action === 'update' && [
      'update',
      name,
      ` to release ${release}: ${keys || 'recreated'}${image}`,
    ],
    action === 'configure' && ['change', name, ` without replacing its containers: ${keys}`],
    awaits_image && action !== 'update' && ['update', name, ' if its image changes'],
    isScaled && ['scale', name, ` from ${replicas.from} to ${replicas.to}`],
    service.starts && ['start', name],
    restarts_with && ['restart', name, `, because ${restarts_with.join(', ')} ${mood} be replaced`],
    runs && ['run the job', name],
  ]
  return steps.filter((step) => typeof step === 'object')
}

const toSettingStep = (change: SettingChange): PlanStep => [
  `${change.action} ${SETTING_NOUNS[change.kind]}`,
  change.name,
  describeValues(change),
]

const describeValues = ({ kind, action, from, to }: SettingChange): string => {
  if (action === 'replace') return ' by one with another URL'
  if (action !== 'change') return kind === 'alerts' ? '' : `: ${to ?? from}`
  if (from !== to) return `: ${to}; before: ${from}`
  if (kind === 'route') return ': its users or its certificate'
  if (kind === 'acme_dns') return ': the values of its variables'
  return kind === 'handler' ? ': its code or options' : ': other keys of its standby'
}

// The plan of `up --dry-run` as progress events. Pure.

/** It names services, since the plan does not tell which of their containers are affected. */
export const listPlannedChanges = (plan: UpChanges): ResourceChange[] => [
  ...plan.images.map(({ image, action }) =>
    change('Image', image, action === 'build' ? 'build' : 'pull'),
  ),
  ...plan.orphans.flatMap(({ name, is_removed }) =>
    is_removed ? change('Service', name, 'remove') : [],
  ),
  ...plan.networks.map((name) => change('Network', name, 'create')),
  ...plan.volumes.map((name) => change('Volume', name, 'create')),
  ...plan.services.flatMap((service) => {
    const action = findAction(service)
    return action ? change('Service', service.name, action) : []
  }),
]

const change = (
  kind: ResourceChange['kind'],
  name: string,
  action: ResourceAction,
): ResourceChange => ({ kind, name, action })

const findAction = ({
  action,
  replicas,
  starts,
  runs,
  restarts_with,
}: ServicePlan): ResourceAction | undefined => {
  if (action === 'create') return 'create'
  if (action !== 'keep' || replicas.from !== replicas.to) return 'recreate'
  if (starts || runs) return 'start'
  return restarts_with && 'restart'
}
