// Two stocked hosts on which a volume changes its form.
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { requireHost } from '../../../../src/connect/nodes/find-host.ts'
import { DockerError } from '../../../../src/drivers/docker/errors.ts'
import { createProgress } from '../../../../src/lib/terminal/progress.ts'
import { changeForms } from '../../../../src/operations/volumes/replicated/change-form.ts'
import { openArchiveCluster } from '../archives/stocked-archives.ts'

export const VOLUME = 'shop_files'
export const [FIRST, SECOND] = [`${VOLUME}.copy.1`, `${VOLUME}.copy.2`]
const CHANGE = { key: 'files', volume: VOLUME, removed: ['web'] }
export const DOWN = 'h1 /v1/projects/shop/down'

/** `files` has the volumes with the app's files, which the helpers rename and link. */
export const openCluster = async (t: TestContext) => {
  const cluster = await openArchiveCluster(t)
  const { h1, h2, routes, helpers, posts, records } = cluster
  const hosts = { h1, h2 }
  const files = new Set<string>()
  /** By a helper's purpose: what it prints, or how it fails. */
  const answers: Record<string, string | Error> = {}
  const copies = { whole: [1, 2], phase: 'whole' }
  const fault = { after: Number.POSITIVE_INFINITY }
  const carry = (from: string, to: string) => files.has(from) && files.add(to)
  helpers.run = ({ Config: { Labels, Entrypoint } }) => {
    const [command = [], answer = ''] = [Entrypoint ?? [], answers[Labels['io.serfnode.helper']!]]
    if (answer instanceof Error) throw answer
    const [from = '', to = ''] = command.slice(-2).map((path) => path.split('/_data')[0]!)
    if (command.join().includes('mv -T') && carry(from, to)) files.delete(from)
    if (command[3] === 'link') carry(command[1]!.split('/')[2]!, to.split('/')[2]!)
    if (command[3] === 'status') return JSON.stringify({ number: +command[4]!, ...copies })
    if (command[3] !== 'choose') return answer
    const numbers = command.slice(4).map((status) => JSON.parse(status).number)
    return `${numbers.find((number) => copies.whole.includes(number))}`
  }
  for (const { docker } of [h1, h2]) {
    const { createContainer, createVolume, removeVolume } = docker
    const failable =
      (call: (...args: never[]) => unknown) =>
      async (...args: never[]) =>
        fault.after-- === 0 ? Promise.reject(new DockerError('not-found', 'broken')) : call(...args)
    Object.assign(docker, {
      listImages: async () => [{ Id: 'copy', Created: 0, Size: 0 }],
      createContainer: failable(createContainer),
      createVolume: failable(createVolume),
      removeVolume: failable((name: string) =>
        removeVolume(name).then(() => void files.delete(name)),
      ),
    })
  }
  Object.assign(routes, {
    '/v1/projects/shop/down': () => ({ services: [] }),
    '/v1/projects/shop/preview': () => ({ volume_hosts: [{ name: FIRST, hosts: ['h2'] }] }),
  })
  const context = h1.context()
  const change = async (details: object, web: object, others = {}) => {
    const host = await requireHost(context)
    const deps = { host, context, progress: createProgress(context.err) }
    await changeForms(
      'shop',
      [{ ...CHANGE, ...details } as never],
      { web, ...others } as never,
      deps,
    )
  }
  return {
    ...cluster,
    files,
    answers,
    copies,
    fault,
    change,
    async stockFiles(host: 'h1' | 'h2', name: string) {
      await hosts[host].docker.createVolume(name)
      records.push({ name, host, project: 'shop', service: 'web', state: 'used' })
      files.add(name)
    },
    async refuses(action: () => Promise<void>, reason: RegExp) {
      const before = [h1.volumes(), h2.volumes()]
      await assert.rejects(action, reason)
      assert.deepEqual([h1.volumes(), h2.volumes()], before)
      assert.ok(!posts.includes(DOWN))
    },
  }
}
