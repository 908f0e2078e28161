// The connection through which a command finds replicas, asks their hosts, and watches the result.
import type { ApiBody } from '../../api/schema/components.ts'
import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import {
  type ClusterEngines,
  type HostEngine,
  readEachEngine,
  toHostEngines,
} from '../../connect/engine/cluster-engines.ts'
import { requireHostNode } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import {
  type ContainerSelection,
  compareContainers,
  listEngineContainers,
} from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { type ReplicaProblem, type ReplicaTarget, toReplicaTargets } from './replica-target.ts'

type ReplicaRequest = Omit<ApiBody<'ProjectReplicas'>, 'replicas'>

export type ReplicaControl = ReturnType<typeof createReplicaControl>

const NO_PLACEMENT = { hosts: [], replicas: [] }

export const createReplicaControl = (cluster: ClusterEngines, context: OperationContext) => {
  const { node, placement = NO_PLACEMENT, engines, isPartial = false } = cluster
  const hostNodes = new Map<HostEngine, Promise<HostClient>>()
  let services: Promise<readonly ServiceView[]> | undefined

  const connectHostNode = async ({ docker, host, isLocal }: HostEngine): Promise<HostClient> => {
    if (isLocal && node) return node
    const found = await requireHostNode(docker, host)
    return createHostClient(docker, found.Id, context.signal)
  }

  const hostNode = (engine: HostEngine): Promise<HostClient> => {
    const client = hostNodes.get(engine) ?? connectHostNode(engine)
    hostNodes.set(engine, client)
    return client
  }

  return {
    context,
    node,
    placement: cluster.placement,
    engines,
    isPartial,

    /** The services of all projects, as they were at the first call. */
    services: (): Promise<readonly ServiceView[]> => {
      services ??= node?.services() ?? Promise.resolve([])
      return services
    },

    /** The replicas of a project, or of all projects. */
    targets: async (
      selection: Pick<ContainerSelection, 'project' | 'withOneOffs'> = {},
    ): Promise<ReplicaTarget[]> => {
      // The replicas of an engine that does not answer would seem to have no containers.
      const answered: HostEngine[] = []
      const list = async (engine: HostEngine) => {
        const found = await listEngineContainers(engine, selection)
        answered.push(engine)
        return found
      }
      const containers = (await readEachEngine(engines, list, context)).sort(compareContainers)
      return toReplicaTargets(placement, answered, containers).filter(
        ({ project }) => project === (selection.project ?? project),
      )
    },

    /** Sends one request to the node of each target's own host. Returns the targets that it failed for. */
    request: async (
      targets: readonly ReplicaTarget[],
      request: ReplicaRequest,
    ): Promise<ReplicaProblem[]> => {
      const send = async (engine: HostEngine, project: string): Promise<ReplicaProblem[]> => {
        const own = targets.filter((each) => each.engine === engine && each.project === project)
        if (own.length === 0) return []
        const replicas = own.map(({ service, number }) => ({ service, number }))
        return attempt(own, context, async () => {
          const client = await hostNode(engine)
          await client.post(`/v1/projects/${project}/replicas`, { ...request, replicas })
        })
      }
      const projects = [...new Set(targets.map(({ project }) => project))]
      const sent = engines.flatMap((engine) => projects.map((project) => send(engine, project)))
      return (await Promise.all(sent)).flat()
    },

    /** Yields the cluster's view now and after each change, until `end` aborts. */
    async *watch(end?: AbortSignal): AsyncGenerator<PlacementView> {
      if (!node) return
      const client = createHostClient(
        node.docker,
        node.id,
        end ? AbortSignal.any([context.signal, end]) : context.signal,
      )
      try {
        yield* client.watch('/v1/hosts')
      } catch (error) {
        if (!end?.aborted || context.signal.aborted) throw error
      }
    },
  }
}

/** For a caller that has reached a host's node already. */
export const openReplicaControl = async (
  node: HostClient,
  context: OperationContext,
): Promise<ReplicaControl> => {
  const placement = await node.hosts()
  return createReplicaControl({ node, placement, engines: toHostEngines(node, placement) }, context)
}

/** Turns a failure into a problem of these targets, so that the command goes on with the others. */
export const attempt = async (
  targets: readonly ReplicaTarget[],
  { signal }: Pick<OperationContext, 'signal'>,
  action: () => Promise<unknown>,
): Promise<ReplicaProblem[]> => {
  try {
    await action()
    return []
  } catch (error) {
    signal.throwIfAborted()
    return targets.map((target) => ({
      target,
      message: `${target.container}: ${describeError(error)}`,
    }))
  }
}

/** Like `attempt`, for each target at once. */
export const attemptEach = async (
  targets: readonly ReplicaTarget[],
  context: Pick<OperationContext, 'signal'>,
  action: (target: ReplicaTarget) => Promise<unknown>,
): Promise<ReplicaProblem[]> =>
  (await Promise.all(targets.map((each) => attempt([each], context, () => action(each))))).flat()

export const withoutProblems = (
  targets: readonly ReplicaTarget[],
  problems: readonly ReplicaProblem[],
): ReplicaTarget[] => targets.filter((each) => !problems.some(({ target }) => target === each))

/** Throws CommandError `failed` with a line for each problem, if there is any. */
export const assertNoProblems = (problems: readonly ReplicaProblem[]): void => {
  if (problems.length === 0) return
  const hint = problems.find((problem) => problem.hint !== undefined)?.hint
  const lines = problems.map(({ message }) => message)
  const steps = problems.findLast((problem) => problem.steps)?.steps
  throw new CommandError('failed', lines.join('\n'), { hint, steps })
}
