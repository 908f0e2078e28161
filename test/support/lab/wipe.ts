import { IMAGE, SOCKET } from '../images.ts'
import type { LabHost } from './host.ts'

/**
 * Removes all containers and volumes of a host, the node first. Returns how to join it again with a
 * token. It then has its old id, because its Docker networks stay.
 */
export const wipeHost = async (host: LabHost): Promise<(token: string) => Promise<void>> => {
  const script = `docker rm -f serfnode-host
    # The helpers of the node remove themselves.
    while [ "$(docker ps -aq)" ]; do docker ps -aq | xargs -r docker rm -f || sleep 0.2; done
    docker volume ls -q | xargs -r docker volume rm`
  await host.exec(['sh', '-ec', script])
  return async (token) => {
    const options = ['--name', 'serfnode-host', '--restart', 'unless-stopped', ...SOCKET]
    await host.docker(
      'run',
      '-d',
      ...options,
      '-e',
      'SERFNODE_HOST=1',
      '-e',
      `PEER=${token}`,
      IMAGE,
    )
  }
}
