import { HOST_NODE } from '../../../../src/runtime/labels.ts'
import { PROJECT, VOLUME } from '../app/compose-file.ts'
import { COMPOSE_FILE } from '../app/install.ts'
import { readListing } from '../evidence/listing.ts'
import { type Fault, notOnTarget } from './kind.ts'

const [FILES, BACKUP] = [`/var/lib/docker/volumes/${VOLUME}/_data`, '/var/lib/docker/backup']

// The node is stopped meanwhile, or it would start the database again before its volume is removed.
// Besides the database and its anchor, the helper of a standby copy may have the volume.
const REMOVE = `docker stop ${HOST_NODE}
docker stop ${PROJECT}-db-1
while users=$(docker ps -aqf volume=${VOLUME}); [ -n "$users" ]; do docker rm -f $users || sleep 1; done
mv ${FILES} ${BACKUP}
mkdir ${FILES}
docker volume rm ${VOLUME}
docker start ${HOST_NODE}`

const RESTORE = `docker volume create ${VOLUME}; mv -T ${BACKUP} ${FILES}`

export const VOLUME_FAULTS: Fault[] = [
  {
    type: 'fault',
    name: 'lost-volume',
    targets: ['database'],
    allows: notOnTarget,
    inject: async ({ target, others: [other], serfnode, until }) => {
      await target.exec(['sh', '-ec', REMOVE])
      await until(async () => {
        const { replicas } = (await readListing(other)).view
        const stuck = replicas.find(({ service }) => service === 'db')?.stuck ?? 'nothing'
        const volumes = (await target.docker('volume', 'ls', '-q')).split('\n')
        return {
          'a lost volume is not replaced': volumes.includes(VOLUME) ? ['there is a new one'] : [],
          'a lost volume is reported': /is gone/.test(stuck) ? [] : [`ps says ${stuck}`],
        }
      })
      return async () => {
        await target.exec(['sh', '-ec', RESTORE])
        await serfnode(target, 'up', '-f', COMPOSE_FILE, 'db')
      }
    },
  },
]
