// Compose mounts the `file` of a config or secret, so a container sees a change at its next start.
// Here the content has to travel: to the cluster's state, and to the containers that exist.

import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { toFilesToWrite, updateContainerFiles } from '../../runtime/files/container-files.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { ReplicaFile } from '../../spec/service/service-spec.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import { findProjectQuietly } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import { checkTotalFileSize, readFilesFromDisk } from '../project/service-files.ts'
import type { ReplicaControl } from './replica-control.ts'
import type { ReplicaTarget } from './replica-target.ts'

/** Call it before `targets` are started or restarted. Those of other projects are left alone. */
export const refreshServiceFiles = async (
  { node: host, context }: ReplicaControl,
  options: ProjectOptions,
  targets: readonly ReplicaTarget[],
): Promise<void> => {
  const { err } = context
  const project = await findProjectQuietly({ ...options, profile: ['*'] }, context)
  if (!project || !host) return
  const own = targets.filter((target) => target.view && target.project === project.name)
  for (const service of new Set(own.map((target) => target.service))) {
    const keepFiles = (error: unknown): undefined => {
      warn(err, `${service} keeps its configs and secrets: ${describeError(error)}`)
    }
    const onDisk = await readFilesFromDisk(project, service).catch(keepFiles)
    if (!onDisk?.length) continue
    // The folder may be that of another deployment, whose secrets must not get into this one.
    if (options.projectName !== undefined && options.file === undefined) {
      warn(err, `${service} keeps its configs and secrets; to read them again, add -f FILE to -p`)
      continue
    }
    const stored = await storeFiles(host, { project: project.name, service }, onDisk, context)
    const containers = own.flatMap((target) =>
      target.service === service ? target.containers : [],
    )
    await Promise.all(containers.map((container) => writeFiles(container, stored)))
  }
}

type StoredFiles = { version: string; files: readonly ReplicaFile[] }

/** Resolves to those of the files that the deployed version has. */
const storeFiles = async (
  host: HostClient,
  { project, service }: { project: string; service: string },
  onDisk: readonly ReplicaFile[],
  context: OperationContext,
): Promise<StoredFiles> => {
  const { err } = context
  checkTotalFileSize([{ files: onDisk }])
  const contents = new Map(onDisk.map(({ path, content }) => [path, content]))
  const body = { service, files: onDisk.map(({ path, content }) => ({ path, content })) }
  const { version, files } = await host.post(`/v1/projects/${project}/files`, body)
  for (const path of contents.keys()) {
    const file = files.find((each) => each.path === path)
    if (!file)
      warn(err, `${service} does not have ${path} yet; add it with: ${commandPrefix(context)} up`)
    else if (file.is_changed) err.line(`${service}: ${path} has changed`)
  }
  return {
    version,
    files: files.map((file) => ({ ...file, content: contents.get(file.path) ?? '' })),
  }
}

/** A container of another version keeps its own files. */
const writeFiles = async (
  { docker, containerId, summary }: ProjectContainer,
  { version, files }: StoredFiles,
): Promise<void> => {
  if (summary.Labels[LABEL.spec] !== version) return
  await updateContainerFiles(docker, containerId, toFilesToWrite(files))
}
