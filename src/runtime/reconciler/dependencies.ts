import type { ChildDependency } from '../../spec/types.ts'
import { isExternalContainer } from '../children/observe-children.ts'
import { isHealthy } from './health-policy.ts'
import { findFinalState } from './restart-policy.ts'
import { primaryContainer, type ReconcileInput, type TrackedTask } from './task.ts'

/** What a first start waits for: siblings, roles, then `held`, which comes before it in the list. */
export const waitsFor = (child: TrackedTask, world: ReconcileInput, held?: string): string[] => {
  const { settings, history } = child
  if (world.apart) return world.apart.waitsFor(settings.name)
  if (history.started) return []
  const givers = settings.volumes_from.filter((from) => !isExternalContainer(from))
  const started = [...givers, ...settings.links.map((link) => link.child)]
    .filter((name) => name !== settings.name)
    .map((name): ChildDependency => ({ child: name, condition: 'service_started' }))
  const siblings = [...started, ...settings.depends_on].flatMap((one) => missing(one, world) ?? [])
  const roles = settings.needs.filter((role) => !world.hasRole(role)).map((role) => `role ${role}`)
  const all = [...new Set([...siblings, ...roles, ...(world.waitsFor ? [world.waitsFor] : [])])]
  return all.length === 0 && held !== undefined ? [`child ${held}`] : all
}

/** What of a dependency is not true yet. */
const missing = (
  { child: name, condition }: ChildDependency,
  world: ReconcileInput,
): string | undefined => {
  const child = world.children.find(({ settings }) => settings.name === name)
  const container = child && primaryContainer(child)
  const end = container && findFinalState(child, container, world)
  const called = `child ${name}`
  switch (condition) {
    case 'service_started':
      return child?.history.started || end === 'done' ? undefined : called
    case 'service_healthy': {
      if (!child?.history.run || !container) return `${called} to be healthy`
      if (!container.health) return `${called} to be healthy, but it has no health check`
      return isHealthy(container, child.history) ? undefined : `${called} to be healthy`
    }
    case 'service_completed_successfully':
      if (end === 'done') return undefined
      return end === 'failed' ? `${called} to succeed, but it has failed` : `${called} to succeed`
  }
}
