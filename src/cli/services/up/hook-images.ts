import type { Docker, ImageInspect } from '../../../drivers/docker/client.ts'
import { imageFingerprint } from '../../../drivers/docker/image-fingerprint.ts'
import { type HookImages, hookImageRefs } from '../../../spec/compose/hooks.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import { CliError } from '../../cli-error.ts'
import type { CommandContext } from '../../command.ts'
import { connectOtherEngines } from '../../hosts/engines.ts'
import { findHost } from '../../hosts/host-node.ts'

type ImageDeps = { docker: Docker; context: CommandContext }

/** Pins the images of a service's `pre_start` hooks, so that every host runs the same ones. */
export const pinHookImages = async (
  project: ComposeProject,
  name: string,
  deps: ImageDeps,
): Promise<HookImages> => {
  const entries = hookImageRefs(project.services[name] ?? {}).map(async (ref) => {
    const image = await findInCluster(ref, deps)
    if (!image) {
      throw new CliError('failed', `${name}: pre_start: no host has the image ${ref}`, {
        hint: 'get it with docker build or docker pull',
      })
    }
    const [digest] = image.RepoDigests
    const identity = { image: ref, image_id: image.Id, image_mark: imageFingerprint(image) }
    return [ref, { ...identity, ...(digest !== undefined && { image_digest: digest }) }] as const
  })
  return new Map(await Promise.all(entries))
}

const findInCluster = async (
  ref: string,
  { docker, context }: ImageDeps,
): Promise<ImageInspect | undefined> => {
  const local = await docker.inspectImage(ref)
  if (local) return local
  const engines = await connectOtherEngines(await findHost(context))
  const images = await Promise.all(engines.map((engine) => engine.inspectImage(ref)))
  return images.find((image) => image !== undefined)
}
