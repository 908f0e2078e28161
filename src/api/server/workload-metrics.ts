// The metrics of Compose services and of containers.
import { toReplicaInfos } from '../../cluster/catalog/replicas/replica-info.ts'
import type { UsageReading } from '../../history/usage.ts'
import type { NodeApi } from './node-api.ts'

export type ReportSample = (value: number, labels?: Record<string, string>) => void
type DefineMetric = (
  name: string,
  help: string,
  labelNames: string[],
  collectSamples: (report: ReportSample) => void,
) => unknown
export type MetricDefiners = { gauge: DefineMetric; total: DefineMetric }

export const defineServiceMetrics = ({ replicas }: NodeApi, { gauge }: MetricDefiners): void => {
  for (const count of ['wanted', 'ready'] as const) {
    const help = `The ${count} replicas of a service, on all hosts.`
    gauge(`service_replicas_${count}`, help, ['project', 'service'], (report) => {
      for (const service of toReplicaInfos(replicas.snapshot()).services)
        report(service[count], { project: service.project, service: service.name })
    })
  }
}

type ContainerUsage = Pick<UsageReading, 'name' | 'container' | 'cpuMs' | 'memory'>

export const defineContainerMetrics = (
  containers: () => readonly ContainerUsage[],
  { gauge, total }: MetricDefiners,
): void => {
  const labelNames = ['container', 'child', 'project', 'service', 'number']
  total('container_cpu_seconds', 'CPU time of a container.', labelNames, (report) => {
    for (const usage of containers()) report(usage.cpuMs / 1000, toLabels(usage))
  })
  gauge(
    'container_memory_bytes',
    'Memory of a container, without its cache.',
    labelNames,
    (report) => {
      for (const usage of containers()) report(usage.memory, toLabels(usage))
    },
  )
}

/** The node's own container has only its name. */
const toLabels = ({ name, container = '' }: ContainerUsage): Record<string, string> => {
  const [project = '', service, number = ''] = name.split('/')
  if (service !== undefined) return { container, project, service, number }
  return name === '' ? { container } : { container, child: name }
}
