// Finds the steps of a move or a copy among an engine's events, and the copies on a host's disk.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, PATIENCE_MS, untilEqual } from '../../support/eventually.ts'
import {
  type DatabaseApp,
  type DatabaseName,
  readPlacement,
} from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { labNames } from '../../support/lab/names.ts'

export type Side = 'source' | 'target'
export type Step = readonly [side: Side, event: string]

export const MOVE_STEPS = {
  checks: ['target', '^create shop_pg.incoming'],
  'live pass': ['source', '^exec_start.* send live'],
  stop: ['source', '^kill shop-pg-1'],
  'last pass': ['source', '^exec_start.* send last'],
  installation: ['target', '^create shop_pg$'],
  start: ['target', '^create shop-pg-1'],
  'renaming of the old volume': ['source', '^create shop_pg.superseded'],
} satisfies Record<string, Step>

export const COPY_STEPS = {
  'local copy': ['source', '^exec_start.* stage '],
  pause: ['source', '^pause shop-pg-1'],
  transfer: ['target', '^exec_start.* receive'],
  commit: ['target', '^exec_create.* commit'],
  'deletion of the previous copy': ['target', '^exec_start.* commit(.*\\n)*exec_start.* keep'],
} satisfies Record<string, Step>

const WATCH = `my $seen; while (<STDIN>) { $seen .= $_; exit 0 if $seen =~ /$ARGV[0]/m } exit 1`

/** Resolves when the engine of that side reports the step, from now on. */
export const untilStep = (hosts: Record<Side, LabHost>, [side, event]: Step): Promise<string> => {
  const events = `docker events --since ${Date.now() / 1000} --format '{{.Action}} {{or .Actor.Attributes.name .Actor.ID}}'`
  return hosts[side].exec(
    ['bash', '-c', `perl -e "$0" "$1" < <(exec ${events} 2>/dev/null)`, WATCH, event],
    { timeoutMs: PATIENCE_MS },
  )
}

/** For a cluster of two hosts. */
export const findSides = async (app: DatabaseApp): Promise<Record<Side, LabHost>> => {
  const [name] = await app.where('pg')
  return { source: app.lab.host(name!), target: app.hosts.find((host) => host.name !== name)! }
}

/** Why a database does not serve. The lab is gone when the failure is read, and CI keeps only its first lines. */
const describeHosts = async (hosts: readonly LabHost[]): Promise<string> => {
  const scripts = [
    "docker ps -a --filter name=shop-pg-1 --format '{{.Status}}'; docker logs --tail 3 shop-pg-1",
    'docker exec serfnode-host serfnode ps | grep shop/pg.1',
    'docker exec serfnode-host serfnode ps; docker ps -a; docker logs --tail 40 serfnode-host',
  ]
  const run = async (host: LabHost, script: string): Promise<string> =>
    `${host.name}: ${(await host.tryExec(['sh', '-c', `exec 2>&1; ${script}`])).stdout.trim()}`
  return (await Promise.all(scripts.flatMap((each) => hosts.map((host) => run(host, each))))).join(
    '\n',
  )
}

/** No move is under way, and exactly one host has the volume and serves all acknowledged rows. */
export const untilOneServes = async (app: DatabaseApp): Promise<LabHost> => {
  await eventually(
    async () => {
      for (const host of app.hosts) {
        const { custody, hosts } = await readPlacement(host)
        assert.deepEqual(
          hosts.filter(({ state }) => state !== 'up'),
          [],
        )
        assert.deepEqual(
          custody?.moves.filter(({ phase }) => phase !== 'done' && phase !== 'failed'),
          [],
        )
      }
    },
    { every: 1_000 },
  )
  const listVolumes = async () => {
    const lists = await Promise.all(app.hosts.map((host) => host.docker('volume', 'ls', '-q')))
    return lists
      .join('\n')
      .split('\n')
      .filter((name) => /^shop_pg($|\.incoming)/.test(name))
  }
  await untilEqual(listVolumes, ['shop_pg'])
  await app.untilWritten('pg').catch(async (cause) => {
    throw new Error(`${cause.message}\n${await describeHosts(app.hosts)}`, { cause })
  })
  assert.equal((await app.where('pg')).length, 1)
  const { source } = await findSides(app)
  await app.assertServes(source, 'pg')
  return source
}

/** Links the latest copy on a host's disk to the receiver's machine, where `check` starts a database on it. */
export const keepLatestCopy = (app: DatabaseApp, host: LabHost, name: DatabaseName, after = 0) => {
  const { data } = labNames(app.lab.id)
  const volumes = join(data, host.name, 'volumes')
  const standby = readdirSync(volumes)
    .filter((each) => each.startsWith(`shop_${name}.standby`))
    .at(-1)
  const folder = join(volumes, standby!, '_data')
  const takenAt = Math.max(...readdirSync(folder).map(Number).filter(Boolean))
  assert.ok(takenAt > after, `no new copy of ${name}`)
  const [inspector, kept] = [app.lab.hosts.at(-1)!, `${name}-${Date.now()}`]
  execFileSync('cp', ['-al', join(folder, `${takenAt}`), join(data, inspector.name, kept)])
  return {
    takenAt,
    check: (before = takenAt) =>
      app.assertOpens(inspector, `/var/lib/docker/${kept}`, name, before),
  }
}
