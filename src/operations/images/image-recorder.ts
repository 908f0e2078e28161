// Takes the place of pulling and building in a dry run, so that the code of the real `up` decides.

import type { ImageInspect } from '../../drivers/docker/api/images.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { matchesPlatform, parsePlatform } from '../../drivers/docker/platform.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ImageSupplier } from './project-images.ts'
import { findBuilders, imageName, orderBuilds, servicePlatform } from './service-images.ts'

export type ImageStep = {
  image: string
  /** `pull-or-build`: it is built if the pull fails. */
  action: 'pull' | 'build' | 'pull-or-build'
}

/** `docker` answers for an image that would have been fetched, with an empty one if it has none. */
export const createImageRecorder = (project: LoadedProject, engine: Docker) => {
  const steps = new Map<string, ImageStep & { platform: string | undefined }>()

  const supplier: ImageSupplier = {
    isPretended: true,
    pull: async (_docker, { ref: image, platform }) => {
      const mayBuild =
        findBuilders(project, image).length > 0 && !(await engine.inspectImage(image))
      steps.set(image, { image, platform, action: mayBuild ? 'pull-or-build' : 'pull' })
    },
    build: async (_project, names) => {
      const services = orderBuilds(project, names)
      for (const name of services) {
        const image = imageName(project, name)
        steps.set(image, { image, platform: servicePlatform(project, name), action: 'build' })
      }
      return services
    },
  }

  const inspectImage = async (ref: string): Promise<ImageInspect | undefined> => {
    const [existing, step] = [await engine.inspectImage(ref), steps.get(ref)]
    if (!step || (existing && (!step.platform || matchesPlatform(existing, step.platform))))
      return existing
    const arch =
      (step.platform && parsePlatform(step.platform).arch) || (await engine.version()).Arch
    return emptyImage(arch)
  }

  return {
    supplier,
    docker: { ...engine, inspectImage } satisfies Docker,
    listPendingImages: (): ImageStep[] =>
      [...steps.values()].map(({ image, action }) => ({ image, action })),
  }
}

export const PENDING_IMAGE_ID = `sha256:${'0'.repeat(64)}`

const emptyImage = (arch: string): ImageInspect => ({
  Id: PENDING_IMAGE_ID,
  RepoTags: [],
  RepoDigests: [],
  Created: new Date(0).toISOString(),
  Architecture: arch,
  Os: 'linux',
  Size: 0,
  RootFS: { Layers: [] },
  Config: { Env: [], Labels: {}, ExposedPorts: {}, Volumes: {}, Cmd: null, Entrypoint: null },
})
