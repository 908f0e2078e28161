import { after, before } from 'node:test'
import { connectDocker, type Docker } from '../../../src/drivers/docker/client.ts'
import { imageFingerprint } from '../../../src/drivers/docker/image-fingerprint.ts'
import { omitLayers } from '../../../src/drivers/docker/transfer/omit-layers.ts'
import type { RemoteImageSource } from '../../../src/runtime/images/fetch-image.ts'
import type { ImageIdentity } from '../../../src/spec/service/image-identity.ts'
import type { EngineName } from '../../support/engines/engines.ts'
import { type OtherEngine, startOtherEngine } from '../../support/engines/start.ts'
import { imageArchive } from '../../support/image-archive.ts'

/** Starts an engine without images for the tests of the enclosing `describe`. */
export const useEngine = (name: EngineName, daemonConfig: object = {}) => {
  const opened = {} as { engine: OtherEngine; docker: Docker }
  before(async () => {
    opened.engine = await startOtherEngine(name, { images: [], daemonConfig })
    const socketPath = opened.engine.host.replace('unix://', '')
    opened.docker = connectDocker({ socketPath, timeoutMs: 60_000 })
  })
  after(() => opened.engine?.close())
  return opened
}

/** Loads an image as a user would, and describes it as `up` would. */
export const loadImage = async (
  docker: Docker,
  ...[name, ...rest]: Parameters<typeof imageArchive>
): Promise<ImageIdentity> => {
  await docker.loadImages(await imageArchive(name, ...rest))
  const image = (await docker.inspectImage(name))!
  const { Id: image_id, Architecture: image_arch } = image
  return { image: name, image_id, image_mark: imageFingerprint(image), image_arch }
}

/** An engine as another host's node offers it. */
export const toSource = (docker: Docker): RemoteImageSource => ({
  name: 'h1',
  docker,
  savePart: async (id, omission, signal) => {
    const { RootFS } = (await docker.inspectImage(id))!
    return omitLayers(await docker.saveImages([id], signal), RootFS.Layers, omission)
  },
})

/** The engine, and the megabytes of the archives that it has been sent. */
export const withMeter = (engine: Docker) => {
  const meter = { megabytes: 0 }
  async function* count(tar: AsyncIterable<unknown>) {
    for await (const chunk of tar) {
      meter.megabytes += (chunk as Buffer).length / 1e6
      yield chunk
    }
  }
  const docker: Docker = {
    ...engine,
    loadImages: (tar, signal) => engine.loadImages(count(tar), signal),
  }
  return { docker, meter }
}
