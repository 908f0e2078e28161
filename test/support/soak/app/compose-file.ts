import { join } from 'node:path'
import { IMAGE } from '../../images.ts'
import { NETWORK_PROGRAMS } from '../../network-programs.ts'

export const PROJECT = 'soak'
/** A local name, so no authority is asked. */
export const SITE = 'soak.test'
export const VOLUME = `${PROJECT}_data`
export const WEB_REPLICAS = 3
export const MEMBER_SERVICE = 'ring'
export const MEMBERS = 3
export const JOB = 'migrate'
export const APP_IMAGE = 'serfnode-test-soak-app'
export const APP_FOLDER = join(import.meta.dirname, 'programs')

/** What the user changes in the file between two `up`s. */
export type Release = {
  /** Unique to one `up`. */
  release: number
  /** Is built into the image. */
  build: number
  /** What the job executes. */
  migration?: string
  /** The web server exits as it starts. */
  isBroken?: boolean
  /** Gives the database a new container. */
  databaseRelease?: number
  failover?: { max_loss: string; after: string }
}

// The lab's power cuts spare the page cache, so fsync would only cost time.
const POSTGRES = `chown postgres /data
instance=$$(date +%N)
while date "+journal {\\"program\\":\\"db\\",\\"instance\\":\\"$$instance\\",\\"at\\":%s%3N}"; do sleep 1; done &
exec setpriv --reuid postgres --regid postgres --init-groups sh -ec '
  if [ ! -d /data/pg ]; then
    initdb --no-sync -A trust -D /data/pg
    echo "host all all all trust" >> /data/pg/pg_hba.conf
  fi
  exec postgres -D /data/pg -h "*" -c fsync=off -c shared_buffers=16MB'`

const db = {
  image: NETWORK_PROGRAMS,
  command: ['sh', '-ec', POSTGRES],
  stop_signal: 'SIGINT',
  restart: 'unless-stopped',
  expose: ['5432'],
  volumes: ['data:/data'],
  healthcheck: {
    test: '/usr/lib/postgresql/*/bin/pg_isready -h 127.0.0.1 -U postgres',
    interval: '5s',
    retries: 12,
  },
}

/** The tmpfs covers the volume that the image declares, which would tie a replica to its host. */
const program = (name: string, environment: Record<string, string | number>) => ({
  image: APP_IMAGE,
  command: [`/app/${name}.mjs`],
  tmpfs: ['/serfnode'],
  environment,
})

export const composeFile = (
  { release, build, migration = '', isBroken, databaseRelease, failover }: Release,
  hasStandby: boolean,
): object => ({
  name: PROJECT,
  services: {
    db: { ...db, ...(databaseRelease && { environment: { RELEASE: databaseRelease } }) },
    [JOB]: {
      ...program('migrate', { RELEASE: release, MIGRATION: migration }),
      depends_on: { db: { condition: 'service_healthy' } },
    },
    web: {
      ...program('web', { RELEASE: release, BROKEN: isBroken ? 'yes' : '' }),
      build: {
        context: APP_FOLDER,
        args: { BASE: IMAGE, BUILD: build },
      },
      restart: 'unless-stopped',
      scale: WEB_REPLICAS,
      ports: ['8080:80'],
      'x-serfnode': { ingress: [{ url: SITE, port: 80 }] },
      depends_on: { [JOB]: { condition: 'service_completed_successfully' } },
    },
    singleton: {
      ...program('singleton', { RELEASE: release }),
      restart: 'unless-stopped',
      'x-serfnode': { on_cut: 'majority' },
    },
    [MEMBER_SERVICE]: {
      ...program('member', { RELEASE: release }),
      restart: 'unless-stopped',
      scale: MEMBERS,
      expose: ['7000'],
      volumes: ['ring:/data'],
      pre_stop: [{ command: ['sh', '-c', 'kill -USR2 1'] }],
      'x-serfnode': { members: true },
    },
  },
  volumes: {
    ring: {},
    data: hasStandby ? { 'x-serfnode': { standby: { every: '30s', failover } } } : {},
  },
})
