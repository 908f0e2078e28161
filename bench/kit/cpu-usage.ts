import { get } from 'node:http'

/** Reads a container's total CPU seconds from its cgroup, including processes that have exited. */
export const readCpuUsage = (socketPath: string, container: string): Promise<number> =>
  new Promise((resolve, reject) => {
    const path = `/containers/${container}/stats?stream=false&one-shot=true`
    get({ socketPath, path, timeout: 10_000 }, async (response) => {
      try {
        const chunks: Buffer[] = []
        for await (const chunk of response) chunks.push(chunk as Buffer)
        const { cpu_stats, message } = JSON.parse(Buffer.concat(chunks).toString())
        if (!cpu_stats) throw new Error(`${path}: ${message}`)
        resolve(cpu_stats.cpu_usage.total_usage / 1e9)
      } catch (error) {
        reject(error)
      }
    }).on('error', reject)
  })
