// Runs the program `host-probe` on a host: in one of its containers, or in a helper.
import { randomBytes } from 'node:crypto'
import * as v from 'valibot'
import type { Docker, HostConfig } from '../../drivers/docker/client.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { withHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { CommandError } from '../../lib/command-error.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import {
  PROBE_REPORT_SCHEMAS,
  type ProbeReport,
  type ProbeRequest,
} from '../../views/schema/host-probe.ts'
import { readInstalledProgram } from '../installed-files.ts'

export type ProbeEngine = { docker: Docker; signal: AbortSignal }

/** A probe takes 4 s at most. The rest is for a host that is overloaded. */
export const PROBE_TIMEOUT_MS = 30_000
const MAX_OUTPUT_LENGTH = 1 << 20
const PROGRAM_FILE = 'host-probe.cjs'

const toCommand = async (request: ProbeRequest): Promise<string[]> => {
  const program = await readInstalledProgram(PROGRAM_FILE)
  return ['/usr/local/bin/node', '-e', program, JSON.stringify(request)]
}

/** Throws with what the probe has said instead of a report. */
export const parseReport = <Schema extends v.GenericSchema>(
  schema: Schema,
  { stdout, stderr }: { stdout: string; stderr: string },
): v.InferOutput<Schema> => {
  const result = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), stdout)
  if (result.success) return result.output
  const reason = (stderr || stdout).trim().slice(0, 200) || 'it printed nothing'
  throw new CommandError('failed', `the probe has failed: ${reason}`)
}

export const probeInContainer = async <Request extends ProbeRequest>(
  { docker, signal }: ProbeEngine,
  container: string,
  request: Request,
): Promise<ProbeReport<Request['type']>> => {
  const cmd = await toCommand(request)
  const output = await docker.exec(container, { cmd, signal, timeoutMs: PROBE_TIMEOUT_MS })
  return parseReport(PROBE_REPORT_SCHEMAS[request.type], output)
}

/** The helper ends and is removed by itself, so it does not outlast a command that is killed. */
export const probeInHelper = async <Request extends ProbeRequest>(
  { docker, signal }: ProbeEngine,
  { image, ...host }: { image: string } & HostConfig,
  request: Request,
): Promise<ProbeReport<Request['type']>> => {
  const config = helperConfig({
    Image: image,
    User: '0:0',
    Entrypoint: await toCommand(request),
    Cmd: [],
    Labels: { [LABEL.helper]: 'doctor' },
    StopSignal: 'SIGKILL',
    HostConfig: { ...host, AutoRemove: true },
  })
  signal.throwIfAborted()
  const name = `serfnode-doctor-${randomBytes(4).toString('hex')}`
  return withHelper(docker, { name, config, removesVolumes: true }, async (id) => {
    const options = { stdin: false, tty: false, signal: deadlineSignal(PROBE_TIMEOUT_MS, signal) }
    const { output } = await docker.attachContainer(id, options)
    await docker.startContainer(id)
    const printed = { stdout: '', stderr: '' }
    for await (const { stream, data } of output) {
      printed[stream] += data.toString()
      if (printed[stream].length > MAX_OUTPUT_LENGTH) break
    }
    return parseReport(PROBE_REPORT_SCHEMAS[request.type], printed)
  })
}
