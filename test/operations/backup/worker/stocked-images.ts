// Gives a stocked engine the image of its node, and a builder.
import type { Docker, ImageBuildOptions } from '../../../../src/drivers/docker/client.ts'

const imageOf = (name: string, layer = name) => ({
  Id: `sha256:${name}`,
  Created: '2027-01-01T00:00:00Z',
  Architecture: 'amd64',
  RepoDigests: [],
  RootFS: { Layers: [layer] },
  Config: { Labels: {}, Volumes: {}, ExposedPorts: {} },
})

/** `base` is the image of the node. */
export const stockImages = async (docker: Docker, node: string) => {
  const { Image: base } = await docker.inspectContainer(node)
  const images = new Map([[base, imageOf(base)]])
  const builds: ImageBuildOptions[] = []
  Object.assign(docker, {
    inspectImage: async (name: string) => images.get(name),
    buildImage: async (_: unknown, options: ImageBuildOptions) => {
      builds.push(options)
      images.set(options.tag, imageOf(options.tag))
    },
  })
  return { base, images, builds, upgrade: () => images.set(base, imageOf(base, 'newer')) }
}
