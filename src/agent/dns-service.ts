import { controlService, readServiceState } from './s6.ts'

const [DNS, ZONE] = ['dns', 'dns-zone']

/** Whether the services are wanted up, as an agent that is restarted may find them. */
export const isDnsStarted = async (): Promise<boolean> =>
  (await readServiceState(DNS, 'wantedup')) === 'true'

export const startDns = async (): Promise<void> => {
  await Promise.all([ZONE, DNS].map((service) => controlService(service, ['-u'])))
}

/** Resolves when both have ended, or after 2 s. */
export const stopDns = async (): Promise<void> => {
  await Promise.all(
    [DNS, ZONE].map((service) => controlService(service, ['-wD', '-T', '2000', '-d'])),
  )
}
