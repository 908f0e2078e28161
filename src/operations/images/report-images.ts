// Tells a host's node which images a command has built or pulled there. The node removes only those.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { findHostNode } from '../../connect/nodes/find-host.ts'
import type { BuildProgress, Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { ObtainedImage } from '../../runtime/images/owned-image-notes.ts'
import type { OperationContext } from '../context.ts'

type Reporting = {
  /** False: the node removes the images only after a release has used them. */
  isForDeploy: boolean
  /** The node of the engine, which may still be starting. By default, one that runs is looked for. */
  node?(): Promise<Pick<HostClient, 'post'>>
  context: Pick<OperationContext, 'err' | 'signal'>
}

/** The classic builder prints the image that each step has made. */
const STEP_RESULT = /^ ---> ([0-9a-f]{12})\n$/

/** Gives `work` a client that reports what is built, pulled or tagged with it, also if `work` then fails. */
export const withImageReports = async <Result>(
  docker: Docker,
  { isForDeploy, node, context: { err, signal } }: Reporting,
  work: (docker: Docker) => Promise<Result>,
): Promise<Result> => {
  const findNode = async () => {
    const found = await findHostNode(docker)
    return found?.State.Running ? createHostClient(docker, found.Id, signal) : undefined
  }
  let host: ReturnType<NonNullable<typeof node> | typeof findNode> | undefined
  const reports: Promise<unknown>[] = []

  const send = async (images: ObtainedImage[]): Promise<void> => {
    host ??= (node ?? findNode)()
    await (await host)?.post('/v1/images/obtained', { images })
  }
  const warnOfFailure = (error: unknown): void => {
    const problem = `the node will not remove an image that it could not be told of: ${describeError(error)}`
    if (!signal.aborted) warn(err, problem)
  }

  /** `change` adds the ids of the unnamed images that it leaves to its argument. */
  const track = async <T>(name: string, change: (stages: string[]) => Promise<T>): Promise<T> => {
    const [existing, before] = await Promise.all([docker.listImages(), docker.inspectImage(name)])
    const describe = (id: string) => ({
      id,
      is_new: !existing.some(({ Id }) => Id === id),
      is_for_deploy: isForDeploy,
    })
    const stages: string[] = []
    const report = async (isDone: boolean): Promise<void> => {
      const id = isDone ? (await docker.inspectImage(name))?.Id : undefined
      const images: ObtainedImage[] = id && id !== before?.Id ? [{ ...describe(id), name }] : []
      for (const stage of new Set(stages)) {
        const image = stage === id ? undefined : await docker.inspectImage(stage)
        if (image?.RepoTags.length === 0) images.push({ ...describe(image.Id), stage_of: id })
      }
      // The next build need not wait for a node that is starting.
      if (images.length > 0) reports.push(send(images).catch(warnOfFailure))
    }
    const result = await change(stages).catch(async (error: unknown) => {
      await report(false).catch(warnOfFailure)
      throw error
    })
    await report(true)
    return result
  }

  const buildImage: Docker['buildImage'] = (tar, options, control) =>
    track(options.tag, (stages) => {
      let lastStep: string | undefined
      const onProgress = (line: BuildProgress): void => {
        if (line.aux?.ID) stages.push(line.aux.ID)
        lastStep = STEP_RESULT.exec(line.stream ?? '')?.[1] ?? lastStep
        control?.onProgress?.(line)
      }
      return docker.buildImage(tar, options, { ...control, onProgress }).catch((error: unknown) => {
        if (lastStep) stages.push(lastStep)
        throw error
      })
    })

  return work({
    ...docker,
    buildImage,
    pullImage: (ref, options) => track(ref, () => docker.pullImage(ref, options)),
    tagImage: (ref, tag) => track(tag, () => docker.tagImage(ref, tag)),
  }).finally(() => Promise.all(reports))
}
