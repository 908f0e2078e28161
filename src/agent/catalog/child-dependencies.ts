import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { describeMissing } from '../../cluster/catalog/missing-dependency.ts'
import type { ReplicaSource } from '../../cluster/catalog/replicas/replica-catalog.ts'
import { runOnEachChange } from '../../lib/async.ts'
import { createNotifier } from '../../lib/feed.ts'
import { type EndpointSource, isRoleResolvable } from '../../network/endpoints/endpoint-view.ts'
import {
  describeMissingWants,
  listDependencies,
  type MissingLookup,
} from '../../runtime/children/dependencies.ts'
import type { Settings } from '../../spec/types.ts'
import type { ServiceNames } from './service-names.ts'

export type ChildDependenciesOptions = {
  settings: Pick<Settings, 'children'>
  catalog: Catalog
  replicas: ReplicaSource
  /** The roles that children can resolve. */
  names: EndpointSource
  serviceNames: ServiceNames
  onProblem(topic: string, problem: string | undefined): void
  signal: AbortSignal
}

/** Follows the roles and services that the children need or want. */
export const createChildDependencies = (options: ChildDependenciesOptions) => {
  const { settings, catalog, replicas, names, serviceNames, onProblem, signal } = options
  const dependencies = listDependencies(settings.children)
  const { notify, changes } = createNotifier()
  const findMissing: MissingLookup = (name) =>
    describeMissing(name, {
      members: catalog.snapshot().members,
      isRoleResolvable: (role) => isRoleResolvable(names.snapshot(), role),
      listing: replicas.snapshot(),
      areNamesSettled: serviceNames.isSettled(),
    })

  let reported = ''
  const update = (): void => {
    const current = dependencies.map(findMissing).join('\n')
    if (current === reported) return
    reported = current
    onProblem('wants', describeMissingWants(settings.children, findMissing))
    notify()
  }
  const follow = async (): Promise<void> => {
    const sources = [catalog, replicas, names, serviceNames]
    await Promise.all(sources.map((source) => runOnEachChange(source.changes(signal), update)))
  }
  return { findMissing, changes, components: dependencies.length > 0 && { dependencies: follow } }
}

export type ChildDependencies = ReturnType<typeof createChildDependencies>
