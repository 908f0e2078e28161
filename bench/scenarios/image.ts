import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { createGzip } from 'node:zlib'
import { extract } from 'tar-stream'
import { docker, TEST_LABEL } from '../../test/support/docker.ts'
import { BASE, IMAGE } from '../../test/support/images.ts'
import { removeContainers } from '../kit/nodes.ts'
import { getContainerPid } from '../kit/processes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import { type Figure, overhead } from '../report/figure.ts'

type LayerSizes = { count: number; bytes: number; compressed: number }

const diffIds = async (image: string): Promise<string[]> =>
  JSON.parse(await docker('image', 'inspect', '-f', '{{json .RootFS.Layers}}', image))

const compressedSize = async (
  layer: AsyncIterable<Buffer>,
): Promise<{ bytes: number; compressed: number }> => {
  const size = { bytes: 0, compressed: 0 }
  const counted = async function* () {
    for await (const chunk of layer) {
      size.bytes += chunk.length
      yield chunk
    }
  }
  for await (const chunk of Readable.from(counted()).pipe(createGzip())) {
    size.compressed += chunk.length
  }
  return size
}

/** Measures the layers that an image adds to its base, raw and as a registry stores them. */
const layersAbove = async (image: string, base: string): Promise<LayerSizes> => {
  const below = (await diffIds(base)).length
  const above = (await diffIds(image)).length - below
  const sizes = new Map<string, { bytes: number; compressed: number }>()
  let order: string[] = []
  // Save by id: a name without a tag would save every tag of that name.
  const id = await docker('image', 'inspect', '-f', '{{.Id}}', image)
  const saved = spawn('docker', ['save', id], { stdio: ['ignore', 'pipe', 'inherit'] })
  const closed = once(saved, 'close')
  for await (const entry of saved.stdout.pipe(extract())) {
    const { name, type } = entry.header
    if (name === 'manifest.json') {
      const chunks: Buffer[] = []
      for await (const chunk of entry) chunks.push(chunk as Buffer)
      order = JSON.parse(Buffer.concat(chunks).toString())[0].Layers
    } else if (type === 'file' && !name.endsWith('.json') && !name.endsWith('VERSION')) {
      sizes.set(name, await compressedSize(entry as AsyncIterable<Buffer>))
    } else entry.resume()
  }
  const [code] = await closed
  const layers = order.slice(below).map((name) => sizes.get(name))
  if (code !== 0 || layers.length !== above || layers.includes(undefined)) {
    throw new Error(`docker save ${image}: exit ${code}, ${layers.length} of ${above} layers read`)
  }
  const sum = (field: 'bytes' | 'compressed') =>
    layers.reduce((total, layer) => total + layer![field], 0)
  return { count: above, bytes: sum('bytes'), compressed: sum('compressed') }
}

/** Records when each process of this program is first observed. `poll` runs every millisecond. */
const watchProcesses = (program: string) => {
  const firstSeenAt = new Map<number, number>()
  const known = new Set(readdirSync('/proc'))
  const poll = (): undefined => {
    for (const entry of readdirSync('/proc')) {
      if (known.has(entry) || !/^\d+$/.test(entry)) continue
      try {
        if (readFileSync(`/proc/${entry}/comm`, 'utf8').trim() !== program) continue
        firstSeenAt.set(Number(entry), Date.now())
        known.add(entry)
      } catch {
        // The process has exited.
      }
    }
  }
  return { firstSeenAt, poll }
}

/** Seconds from `docker run -d` until the container's first process is `program`. */
const untilProgram = async (
  { cluster, signal }: ScenarioContext,
  { name, program, args }: { name: string; program: string; args: readonly string[] },
): Promise<number> => {
  const container = cluster.container(name)
  const { firstSeenAt, poll } = watchProcesses(program)
  const startedAt = Date.now()
  const running = docker(
    'run',
    '-d',
    '--name',
    container,
    '--label',
    `${TEST_LABEL}=${cluster.cluster}`,
    ...args,
  )
  let pid: number | undefined
  running
    .then(() => getContainerPid(container))
    .then(
      (containerPid) => {
        pid = containerPid
      },
      () => {
        // The error is thrown below, where `running` is awaited.
      },
    )
  const startTime = () => poll() ?? (pid === undefined ? undefined : firstSeenAt.get(pid))
  const when = until(`${program} runs in ${container}`, startTime, { signal })
  const [at] = await Promise.all([when, running])
  await removeContainers(container)
  return (at - startedAt) / 1000
}

/** Measures the image's size above its base, and how soon its PID 1 starts. */
export const image: Scenario = {
  name: 'image',
  title: 'the image',
  run: async (context) => {
    const [nodeTimes, plain]: [number[], number[]] = [[], []]
    for (let run = 1; run <= context.runs(30); run += 1) {
      context.note(`run ${run}`)
      const sleep = ['--entrypoint', '/bin/sleep', BASE, '1d']
      plain.push(
        await untilProgram(context, { name: `plain${run}`, program: 'sleep', args: sleep }),
      )
      nodeTimes.push(
        await untilProgram(context, { name: `own${run}`, program: 's6-svscan', args: [IMAGE] }),
      )
    }
    context.note('compressing its layers')
    const layers = await layersAbove(IMAGE, BASE)
    const toPid1: Figure = {
      name: 'from `docker run` to the first process',
      measured:
        "from the call of `docker run -d` until the container's first process has become s6-svscan; compared: until it is `sleep`, in the base image",
      unit: 's',
      samples: nodeTimes,
      plain: { what: 'base image', samples: plain },
    }
    return [
      {
        name: 'layers of the image above its Debian base',
        measured: 'layers that the image adds to the Debian image it is built from',
        unit: '',
        samples: [layers.count],
      },
      {
        name: 'size of the image above its Debian base',
        measured: 'the files in these layers',
        unit: 'MB',
        samples: [layers.bytes / 1e6],
      },
      {
        name: 'compressed size of the image above its Debian base',
        measured: 'these layers after gzip -6, as a registry stores them',
        unit: 'MB',
        samples: [layers.compressed / 1e6],
      },
      toPid1,
      overhead(toPid1, 'extra time to the first process, over the base image'),
    ]
  },
}
