import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openRoutedHost } from '../routes/routed-host.ts'

test('a port that a project of Compose has leads to its name, and any other to no name', async (t) => {
  const { host, refuses, up } = await openRoutedHost(t)
  const holder = {
    Id: 'other',
    Names: ['/store-web-1'],
    State: 'running',
    Labels: {} as Record<string, string>,
    Ports: [{ PublicPort: 8080, PrivatePort: 80, Type: 'tcp' }],
    NetworkSettings: { Networks: {} },
  }
  const { listContainers } = host.docker
  Object.assign(host.docker, {
    listContainers: async (options: Parameters<typeof listContainers>[0]) => [
      ...(await listContainers(options)),
      ...(options?.labels ? [] : [holder]),
    ],
  })
  const web = "  web: { image: app, ports: ['8080:80'] }"
  await refuses(web, /publish another port; or free the port, which takes offline/)
  holder.Labels['com.docker.compose.project'] = 'store'
  await refuses(web, /publish another port; if this is the project store .* with -p store/)
  assert.doesNotMatch(await up(web.replace('8080:80', '80')), /is taken/)
})
