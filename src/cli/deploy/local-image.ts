import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { getSelfContainerId } from '../../drivers/docker/self-container.ts'
import { CliError } from '../cli-error.ts'
import { assertNodeImage } from '../run/check-node.ts'

/** An image of the engine here, and the name it has on other engines too. */
export type LocalImage = { name: string; image: ImageInspect }

/** The image `wanted`, else the one that this very command runs from. */
export const findImageToDeploy = async (
  docker: Pick<Docker, 'inspectContainer' | 'inspectImage' | 'listContainers'>,
  wanted: string | undefined,
): Promise<LocalImage> => {
  const name = wanted ?? (await currentImageName(docker))
  if (name === undefined) {
    throw new CliError('usage', 'deploy: no image given', {
      hint: 'serfnode deploy IMAGE --ip HOST, or docker run ... IMAGE --deploy --ip HOST\nto share the services of a Compose file, start them here first: serfnode up',
    })
  }
  const image = await docker.inspectImage(name)
  if (!image) {
    throw new CliError('usage', `deploy ${name}: there is no such image on this Docker engine`, {
      hint: 'get it with docker build or docker pull',
    })
  }
  assertNodeImage(name, image)
  return { name, image }
}

/** Undefined: the command runs in no container. */
export const currentImageName = async (
  docker: Pick<Docker, 'inspectContainer' | 'listContainers'>,
): Promise<string | undefined> => {
  const id = await getSelfContainerId(docker).catch(() => undefined)
  if (id === undefined) return undefined
  const { Config, Image } = await docker.inspectContainer(id)
  // The name may belong to another image by now, which must not be sent instead.
  return Config.Image.startsWith('sha256:') ? Image : Config.Image
}
