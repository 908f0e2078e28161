// Runs the steps of a sequence with one tool, on a host of the lab.
import { readFile, writeFile } from 'node:fs/promises'
import {
  type ContainerInspect,
  connectDocker,
  type Docker,
} from '../../../../src/drivers/docker/client.ts'
import { inspectIfExists } from '../../../../src/drivers/docker/inspect.ts'
import { pollUntil } from '../../../../src/lib/time.ts'
import { PATIENCE_MS } from '../../eventually.ts'
import { engineSocket } from '../../lab/engine.ts'
import type { LabHost } from '../../lab/host.ts'
import { describeContainers, describeOutput } from './outcome.ts'
import { listSteps, type Outcome, type Sequence, type Step } from './sequence.ts'

const POLL = { timeoutMs: PATIENCE_MS, intervalMs: 200 }

/** `log` is all that the command has printed. */
export type StepResult = { outcome: Outcome; log: string }

/** Installs `compose`, and `signal NAME`, which signals the latest `compose`. */
export const installTool = async (host: LabHost, tool: string): Promise<void> => {
  await host.write('/srv/bin/compose', `#!/bin/sh\necho $$ >/run/step.pid\nexec ${tool} "$@"\n`)
  await host.write('/srv/bin/signal', '#!/bin/sh\nkill -s "$1" "$(cat /run/step.pid)"\n')
  await host.exec(['chmod', '-R', '+x', '/srv/bin'])
}

export const playSequence = async (host: LabHost, sequence: Sequence): Promise<StepResult[]> => {
  const { name, files } = sequence
  for (const [path, content] of Object.entries(files)) {
    const text = typeof content === 'string' ? content : JSON.stringify(content)
    await host.write(`/srv/${name}/${path}`, text)
  }
  const docker = connectDocker({ socketPath: engineSocket(await host.pid()), timeoutMs: 30_000 })
  const results: StepResult[] = []
  let before: ContainerInspect[] = []
  for (const step of listSteps(sequence)) {
    const { code, stdout, stderr } = await runStep(host, name, step)
    const containers = await inspectContainers(docker, name)
    const outcome = {
      exit: `${code}`,
      stdout: describeOutput(stdout),
      stderr: describeOutput(stderr),
      ...describeContainers(containers, before),
      volumes: await listVolumes(docker, name),
    }
    results.push({ outcome, log: stdout + stderr })
    before = containers
  }
  return results
}

const runStep = async (host: LabHost, project: string, { line, during }: Step) => {
  const setUp = `cd /srv/${project}; export PATH=/srv/bin:$PATH DOCKER_CONFIG=$PWD/docker-config`
  const shell = (script: string) =>
    host.tryExec(['sh', '-c', `${setUp}; ${script}`], { timeoutMs: PATIENCE_MS })
  const root = `/proc/${await host.pid()}/root`
  const read = (stream: string) => readFile(`${root}/run/step.${stream}`, 'utf8')
  await writeFile(`${root}/run/step.out`, '')
  let hasEnded = false
  const running = shell(`exec >/run/step.out 2>/run/step.err; ${line}`).finally(() => {
    hasEnded = true
  })
  if (during) {
    await pollUntil(async () => hasEnded || (await read('out')).includes('@out'), POLL)
    if (!hasEnded) await shell(during)
  }
  const { code } = await running
  return { code, stdout: await read('out'), stderr: await read('err') }
}

/** Waits until replaced containers are gone, which Serfnode lets finish their connections. */
const inspectContainers = async (docker: Docker, project: string): Promise<ContainerInspect[]> => {
  const labels = [`com.docker.compose.project=${project}`, 'com.docker.compose.oneoff']
  let containers: ContainerInspect[] = []
  const isSettled = async (): Promise<boolean> => {
    const listed = await docker.listContainers({ all: true, labels })
    const inspected = await Promise.all(listed.map(({ Id }) => inspectIfExists(docker, Id)))
    containers = inspected.filter((container) => container !== undefined)
    return !containers.some(isLeaving)
  }
  // One that stays is reported as a difference.
  await pollUntil(isSettled, POLL)
  return containers
}

const isLeaving = ({ Id, Name, State }: ContainerInspect): boolean =>
  State.Status === 'removing' || Name.endsWith(`_${Id.slice(0, 6)}`)

const listVolumes = async (docker: Docker, project: string): Promise<string | undefined> =>
  (await docker.listVolumes())
    .flatMap(({ Name }) => (Name.startsWith(`${project}_`) ? Name : []))
    .sort()
    .join(', ') || undefined
