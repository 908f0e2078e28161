import assert from 'node:assert/strict'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { SOCKET } from '../images.ts'
import type { LabHost } from '../lab/host.ts'

export type ModuleResult = {
  changed?: boolean
  failed?: boolean
  msg?: string
  warnings?: unknown[]
  actions?: { what: string; id: string; status: string }[]
  containers?: { Name: string; State: string; Host?: string }[]
}

/** `isCheck` is Ansible's check mode. The other fields are the module's options. */
export type ModuleCall = { module?: string; isCheck?: boolean; [option: string]: unknown }

const MODULES = 'ansible_collections.community.docker.plugins.modules'

/**
 * A machine that Ansible manages, as a container with the engine of `host`. It has Debian's
 * Compose. Its project is in /srv/NAME.
 */
export const startManagedMachine = async (host: LabHost, image: string, name: string) => {
  const mounts = [
    '/srv:/srv',
    `${ROOT}:${ROOT}:ro`,
    `${process.execPath}:/usr/bin/node:ro`,
  ].flatMap((mount) => ['-v', mount])
  const flags = ['--name', name, '--init', '--network', 'host', '-e', 'DOCKER_BUILDKIT=0']
  await host.docker('run', '-d', ...flags, ...SOCKET, ...mounts, image, 'sleep', '1d')
  return {
    name,
    exec: (...line: string[]) => host.docker('exec', name, ...line),
    /** Starts the module as Ansible does on a managed machine, which saves the controller's seconds. */
    call: async ({
      module = 'docker_compose_v2',
      isCheck = false,
      ...options
    }: ModuleCall): Promise<ModuleResult> => {
      const args = { project_src: `/srv/${name}`, _ansible_check_mode: isCheck, ...options }
      const { stdout, stderr } = await host.tryExec(
        ['docker', 'exec', '-i', name, 'python3', '-m', `${MODULES}.${module}`],
        { input: JSON.stringify({ ANSIBLE_MODULE_ARGS: args }) },
      )
      assert.match(stdout, /^\s*\{/, stderr)
      return JSON.parse(stdout)
    },
  }
}

export type ManagedMachine = Awaited<ReturnType<typeof startManagedMachine>>
