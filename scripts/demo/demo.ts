import type { DockerCli } from '../setup/docker.ts'
import type { Example } from '../setup/example.ts'
import type { Steps } from '../setup/steps.ts'

/** The arguments of a `docker` command, and the lines that a user would type for it. */
export type DockerCommand = { args: string[]; lines: string[] }

export type DemoNode = {
  /** The container's name. */
  name: string
  image: string
  /** The published port. With `step`, higher ports are tried while one is in use. */
  port?: { inside: number; host: number; step?: number }
  run(docker: DockerCli, port?: number): Promise<DockerCommand>
}

export type RunningNode = { name: string; port?: number }

/** All demos are started and stopped in the same way, but each has its own report. */
export type Demo = {
  name: string
  example: Example
  /** The value of the label `io.serfnode.demo` on its nodes. */
  mark: string
  nodes: DemoNode[]
  /** Labels of its nodes' children. */
  childLabels: string[]
  /** The named volumes in its serfnode.yml files. */
  volumes: string[]
  /** Waits until everything is up, and returns the report for the user. */
  show(docker: DockerCli, nodes: RunningNode[], steps: Steps, signal: AbortSignal): Promise<string>
}

export const LABEL_DEMO = 'io.serfnode.demo'

export const indent = (text: string) => text.trimEnd().replace(/^/gm, '    ')
