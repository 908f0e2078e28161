import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { getSelfContainerId } from '../../drivers/docker/self-container.ts'
import { CommandError } from '../../lib/command-error.ts'
import { assertNodeImage } from '../run-node/check-node.ts'

/** An image on the local engine, with the name that it gets on other engines too. */
export type LocalImage = { name: string; image: ImageInspect }

/** The requested image, or else the one that this command is running from. */
export const findImageToDeploy = async (
  docker: Pick<Docker, 'inspectContainer' | 'inspectImage' | 'listContainers'>,
  requested: string | undefined,
): Promise<LocalImage> => {
  const name = requested ?? (await currentImageName(docker))
  if (name === undefined) {
    throw new CommandError('usage', 'deploy: no image given', {
      hint: [
        [{ text: 'serfnode deploy IMAGE --ip HOST, or docker run ... IMAGE --deploy --ip HOST' }],
        [
          {
            text: 'to share the services of a Compose file, start them here first',
            command: 'serfnode up',
          },
        ],
      ],
    })
  }
  const image = await docker.inspectImage(name)
  if (!image) {
    throw new CommandError(
      'usage',
      `deploy ${name}: there is no such image on this Docker engine`,
      {
        hint: 'get it with docker build or docker pull',
      },
    )
  }
  assertNodeImage(name, image)
  return { name, image }
}

/** Undefined if the command is not running in a container. */
export const currentImageName = async (
  docker: Pick<Docker, 'inspectContainer' | 'listContainers'>,
): Promise<string | undefined> => {
  const id = await getSelfContainerId(docker).catch(() => undefined)
  if (id === undefined) return undefined
  const { Config, Image } = await docker.inspectContainer(id)
  // If the container was created from an id, keep the id: a name may refer to another image by now.
  return Config.Image.startsWith('sha256:') ? Image : Config.Image
}
