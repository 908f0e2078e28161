// What a restore does to the services. Its steps are those of `up`, `stop`, `scale` and `start`.

import { uniq } from 'es-toolkit'
import type { HostClient } from '../../../connect/api/host-client.ts'
import { projectOfKey, splitServiceKey, toServiceKey } from '../../../lib/replica-key.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { listKeepers } from '../../../spec/compose/replicated-volumes.ts'
import { BACKUP_SERVICE } from '../../../spec/service/backup.ts'
import type { OperationContext } from '../../context.ts'
import { removeServices } from '../../down/remove-services.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'
import {
  assertNoProblems,
  openReplicaControl,
  type ReplicaControl,
} from '../../lifecycle/replica-control.ts'
import { isJob, isRunning, type ReplicaTarget, targetName } from '../../lifecycle/replica-target.ts'
import { dependsOn, inStartOrder } from '../../lifecycle/service-graph.ts'
import { awaitReady, startReplicas } from '../../lifecycle/start-replicas.ts'
import { stopReplicas } from '../../lifecycle/stop-replicas.ts'
import type { UpOptions } from '../../up/request.ts'
import { upProject } from '../../up/up-project.ts'
import { deploySpecs } from '../deploy-specs.ts'
import { readDeployedSpecs } from '../deployed-specs.ts'
import type { BackupWorker } from '../open-worker.ts'
import type { RestoreActions } from './restore-steps.ts'

/** A database may have a long log to replay. */
const READY_MS = 3_600_000

/** With the images that were last deployed. On another host, a build of the same files gives another image. */
export const AS_DEPLOYED = { deps: false, noBuild: true, pull: 'never' } as const

const keyOf = ({ project, service }: ReplicaTarget): string => toServiceKey(project, service)

/** A host that is only silent may still run it, so its stop must fail. */
const hasHost = ({ engine, host }: ReplicaTarget): boolean =>
  engine !== undefined || (host !== undefined && host.state !== 'gone')

const findTargets = async (
  control: ReplicaControl,
  names: readonly string[],
): Promise<ReplicaTarget[]> =>
  (await control.targets()).filter((each) => names.includes(targetName(each)) && hasHost(each))

const toServiceName = (key: string) => ({
  project: projectOfKey(key),
  service: splitServiceKey(key)[1],
})

export const createRestoreActions = (
  project: LoadedProject,
  host: HostClient,
  worker: BackupWorker,
  context: OperationContext,
): RestoreActions => {
  const listDeployed = async () =>
    (await host.services()).filter(
      (each) => each.project === project.name && each.name !== BACKUP_SERVICE,
    )
  const up = async (names: readonly string[], options: Partial<UpOptions>): Promise<void> => {
    const services = names.filter((name) => Object.hasOwn(project.services, name))
    if (services.length > 0)
      await upProject(
        project,
        { services, rerunsJobs: false, allowNewVolumes: true, ...options },
        context,
        async () => {},
      )
  }
  const scaleSchedules = async (keys: readonly string[], count: number): Promise<void> => {
    for (const { project: owner, name, schedule } of await host.services())
      if (schedule && keys.includes(toServiceKey(owner, name)))
        // The first line says that it is stored. The project's other services may never settle.
        for await (const _ of host.follow(`/v1/projects/${owner}/scale`, {
          replicas: { [name]: count },
        }))
          break
  }
  return {
    worker,
    observe: async () => ({
      ...(await awaitCluster(host)),
      deployed: await listDeployed(),
      specs: await readDeployedSpecs(host),
    }),

    remove: async (services) => {
      const stranded = (await listDeployed()).flatMap(({ name }) =>
        services.includes(name) &&
        (Object.hasOwn(project.services, name) || listKeepers(project).includes(name))
          ? name
          : [],
      )
      const progress = createProgress(context.err)
      await removeServices(project.name, stranded, { host, progress, context }).finally(
        progress.done,
      )
    },

    create: (services, options) =>
      up(services, {
        ...(options?.asDeployed && AS_DEPLOYED),
        start: false,
        deps: false,
        allowNewFolders: true,
      }),

    deploy: (services) => up(services, { recreate: false }),

    stop: async (keys) => {
      if (keys.length === 0) return
      await scaleSchedules(keys, 0)
      const control = await openReplicaControl(host, context)
      // A job that has ended needs no stop, and a replica that waits for its restart does.
      const targets = (await control.targets({ withOneOffs: true })).filter(
        (each) => keys.includes(keyOf(each)) && hasHost(each) && (isRunning(each) || !isJob(each)),
      )
      const live = uniq(targets.filter(isRunning).map(keyOf))
      if (live.length > 0) context.err.line(`stopping ${live.join(', ')}`)
      // A last standby copy would only prolong the outage, since each volume is replaced or in use again soon.
      assertNoProblems(await stopReplicas(control, targets, { skipsCopies: true }))
    },

    start: async (running) => {
      const control = await openReplicaControl(host, context)
      if (running.length > 0) context.err.line('starting what was stopped')
      const problems = await startReplicas(control, await findTargets(control, running))
      await scaleSchedules(running, 1)
      assertNoProblems(problems)
    },

    startFor: async (services, running) => {
      if (services.length === 0) return
      const control = await openReplicaControl(host, context)
      const graph = await control.services()
      const targets = (await findTargets(control, running)).filter((target) =>
        services.some(
          (key) => key === keyOf(target) || dependsOn(toServiceName(key), target, graph),
        ),
      )
      assertNoProblems(await startReplicas(control, targets))
      assertNoProblems(await awaitReady(control, targets, performance.now() + READY_MS))
    },

    migrate: async (jobs) => {
      const specs = await readDeployedSpecs(host)
      for (const { project: owner, service } of inStartOrder(
        jobs.map(toServiceName),
        await host.services(),
      ).flat()) {
        const spec = specs.get(toServiceKey(owner, service))
        if (spec) await deploySpecs(owner, { [service]: spec }, [service], context)
      }
    },
  }
}
