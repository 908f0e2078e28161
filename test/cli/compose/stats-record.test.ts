import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { toStatsRecord } from '../../../src/cli/commands/compose/stats.ts'
import {
  MeasurementSchema,
  toMeasuredUsage,
} from '../../../src/drivers/docker/api/measured-usage.ts'

const figures = (answer: object): string => {
  const usage = toMeasuredUsage(v.parse(MeasurementSchema, answer))
  const record = toStatsRecord(
    { containerId: 'a', container: 'web', host: 'h1', usage },
    { trunc: true },
  )
  return [record.CPUPerc, record.MemUsage, record.MemPerc, record.NetIO, record.BlockIO].join(', ')
}

test('stats counts one core as 100 %, memory without the cache, and all devices', () => {
  const answer = {
    precpu_stats: { cpu_usage: { total_usage: 50 }, system_cpu_usage: 400 },
    cpu_stats: { cpu_usage: { total_usage: 200 }, system_cpu_usage: 800, online_cpus: 4 },
    memory_stats: { usage: 2048, limit: 6144, stats: { inactive_file: 512 } },
    networks: { eth0: { rx_bytes: 1000, tx_bytes: 1 }, eth1: { rx_bytes: 234, tx_bytes: 2 } },
    blkio_stats: {
      io_service_bytes_recursive: ['Read', 'read', 'write', 'Total'].map((op) => ({
        op,
        value: 5,
      })),
    },
  }
  assert.equal(figures(answer), '150.00%, 1.5KiB / 6KiB, 25.00%, 1.23kB / 3B, 10B / 5B')
})

test('stats shows zeros for a container that has just stopped', () => {
  assert.equal(
    figures({ blkio_stats: { io_service_bytes_recursive: null } }),
    '0.00%, 0B / 0B, 0.00%, 0B / 0B, 0B / 0B',
  )
})
