// The scripts of the Ansible roles that delete something.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { parse } from 'yaml'
import { ROOT } from '../../scripts/setup/paths.ts'
import { addNeighbours, noSandbox, openSandbox } from '../support/sandbox.ts'

const read = (file: string): string => readFileSync(join(ROOT, 'deploy', file), 'utf8')
const readScript = (name: string): string => read(`roles/serfnode/files/${name}`)

/** The command of a task of send.yml, without its folder. */
const readTask = (name: string): string[] =>
  parse(read('roles/serfnode/tasks/send.yml'))
    .find((task: { name: string }) => task.name === name)
    ['ansible.builtin.command'].argv.slice(0, -1)

const [OWN, OTHER] = ['/srv/images/0123456789abcdef', '/srv/images/fedcba9876543210']
/** `serfnode_folder: /srv` makes the user's /srv/images the folder of the archives. */
const PREPARE = `${addNeighbours('/srv/images', 'logo.png', '0123456789abcdef.jpg')}
  mkdir /srv/images/2024 ${OTHER}; touch /srv/images/2024/photo; ln -s /outside ${OTHER}/part.aa`
const OTHER_REMOVED = [`-${OTHER}`, `-${OTHER}/part.aa`]

describe('a deployment with Ansible', { skip: noSandbox() }, () => {
  test("makes room by removing only other runs' archives", async (t) => {
    const { sh, standIn, changesOf } = await openSandbox(t)
    await standIn('df', 'echo; echo disk 100 0 100')
    await sh(`${PREPARE}; mkdir ${OWN}; touch ${OWN}/part.aa`)
    assert.deepEqual(await changesOf(() => sh(readScript('room.sh'), OWN, '1')), OTHER_REMOVED)
  })

  test('removes only old archives when it saves images, and keeps none that is incomplete', async (t) => {
    const { sh, standIn, changesOf } = await openSandbox(t)
    await standIn('docker', 'echo layers; [ "$2" = web ]')
    await sh(
      `${PREPARE}; touch -hd '3 days ago' /srv/images/* /srv/images/.hidden; mkdir ${OTHER}.new`,
    )
    const changes = await changesOf(async () => {
      await assert.rejects(sh(readScript('save.sh'), OWN, '1', 'missing'))
      await sh(readScript('save.sh'), OWN, '1', 'web')
    })
    assert.deepEqual(changes, [`+${OWN}`, `+${OWN}/part.aa`, ...OTHER_REMOVED])
  })

  for (const name of ['Load images', 'Remove the saved images'])
    test(`removes only its own archive in the task "${name}"`, async (t) => {
      const { sh, standIn, changesOf } = await openSandbox(t)
      await standIn('docker', 'cat')
      await sh(`${PREPARE}; mkdir ${OWN}; touch ${OWN}/part.aa`)
      const changes = await changesOf(() => sh('"$@"', ...readTask(name), OWN))
      assert.deepEqual(changes, [`-${OWN}`, `-${OWN}/part.aa`])
    })

  test('keeps an archive that the engine has not loaded', async (t) => {
    const { sh, standIn, changesOf } = await openSandbox(t)
    await standIn('docker', 'exit 1')
    await sh(`mkdir -p ${OWN}; touch ${OWN}/part.aa`)
    const load = () => assert.rejects(sh('"$@"', ...readTask('Load images'), OWN))
    assert.deepEqual(await changesOf(load), [])
  })

  test('deletes the volumes of a stopped node only on request, and none that is in use', async (t) => {
    const { sh, standIn, changesOf } = await openSandbox(t)
    await standIn(
      'docker',
      `case $* in
        *Mounts*) echo own shared ;;
        inspect* | *volume=shared) echo id ;;
        'volume rm'*) rmdir "/volumes/$3" ;;
      esac`,
    )
    await sh('mkdir -p /volumes/own /volumes/own2 /volumes/shared')
    const stop = (volumes: string) => changesOf(() => sh(readScript('stop.sh'), 'web', volumes))
    assert.deepEqual([await stop('false'), await stop('true')], [[], ['-/volumes/own']])
  })

  test('removes only its own temporary file when the playbook has failed', async (t) => {
    const { sh, standIn, changesOf } = await openSandbox(t)
    await standIn('ansible-playbook', 'exit 3')
    await sh(addNeighbours('/tmp', 'tmp.other'))
    assert.deepEqual(await changesOf(() => assert.rejects(sh(read('deploy.sh')), /exit 3/)), [])
  })
})
