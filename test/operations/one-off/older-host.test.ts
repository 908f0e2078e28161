import { test } from 'node:test'
import { currentHost, olderHost } from '../../cli/stocked-cluster.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'

test('run --rm is refused on a host whose node cannot remove the container', async (t) => {
  const host = createStockedHost(t, 'name: shop\nservices: { web: { image: app } }')
  await host.startNode()
  const Config = { Labels: {}, Volumes: {}, ExposedPorts: {} }
  const image = {
    Id: 'sha256:1',
    Architecture: 'amd64',
    RepoDigests: [],
    RootFS: { Layers: [] },
    Config,
  }
  Object.assign(host.docker, { inspectImage: async () => image })
  host.placement['hosts'] = [currentHost('h1'), olderHost('h2', '1.0.0')]
  host.answers['/v1/images/resolve'] = { images: [], architectures: ['amd64'] }
  host.answers['/v1/projects/shop/preview'] = { services: [], volumes: [] }
  // The stocked node opens no tunnel, so the engine of h2 is this one.
  host.answers['/v1/projects/shop/place'] = { id: 'h2', name: 'h2', is_local: true }
  await host.refuses('compose run --rm web', /on h2 is too old for run --rm\n.*serfnode upgrade h2/)
})
