import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import type { RestartPolicy } from '../types.ts'

/** A file that a replica gets before each start. */
export type ReplicaFile = {
  path: string
  /** In base64. */
  content: string
  uid: number
  gid: number
  mode: number
}

/** A TCP port of the host that leads to all replicas of a service. */
export type ServicePort = {
  target: number
  /** One port, or a range of which any will do; absent: any. */
  published?: string
  address?: string
}

export type ServiceDependency = {
  service: string
  condition: 'service_started' | 'service_healthy' | 'service_completed_successfully'
}

/** `node.labels.disk == ssd`. */
export type PlacementConstraint = { key: string; is: boolean; value: string }

/** What decides on which hosts a service runs. */
export type PlacementSpec = {
  /** One replica on each host. */
  is_global: boolean
  /** During a cut it runs only where most hosts are. */
  is_once: boolean
  constraints: readonly PlacementConstraint[]
  most_per_host?: number
  /** What each replica reserves: bytes and processors. */
  memory: number
  cpus: number
  /** The only processor for which its image is to be had. */
  arch?: string
  /** Its named volumes. */
  volumes: readonly string[]
  /** Its replicas stay on their hosts. */
  has_data: boolean
  /** Some of that is in a folder of the host. */
  has_folder: boolean
  /** What it uses of the host on which it was started: `path /srv/shop/conf`. */
  of_home: readonly string[]
}

/** A service as every host knows it: what its containers are like, in the engine's words. */
export type ServiceSpec = {
  /** Another one when, and only when, its containers have to be made anew. */
  version: string
  replicas: number
  image: string
  /** What that name stood for when it was asked for; it may be another image by now. */
  image_id: string
  /** The same on every engine that has this image; see `docker/image-mark`. */
  image_mark: string
  /** `name@sha256:...`, if a registry has it. */
  image_digest?: string
  placement: PlacementSpec
  container: ContainerConfig
  host: HostConfig
  /** The container's name in place of `project-service-1`. */
  container_name?: string
  files: readonly ReplicaFile[]
  /** TCP ports at which its programs listen, as the file says. */
  listens: readonly number[]
  /** Those that its image names; a program of the same image may listen nowhere. */
  exposes: readonly number[]
  /** It has UDP ports, which only its own address has. */
  has_udp: boolean
  ports: readonly ServicePort[]
  /** Networks of other programs that it is on, too. */
  networks: readonly { name: string; aliases: readonly string[] }[]
  /** More names for it in its project. */
  aliases: readonly string[]
  needs: readonly ServiceDependency[]
  restart: RestartPolicy
  /** The old container ends before the new one starts: both would have the same data, or the same port. */
  in_place: boolean
}

/** What a person wants to run, by the names of its services. */
export type ProjectSpec = { services: Readonly<Record<string, ServiceSpec>> }

/** Of a service that may run on any host. */
export const DEFAULT_PLACEMENT: PlacementSpec = {
  is_global: false,
  is_once: false,
  constraints: [],
  memory: 0,
  cpus: 0,
  volumes: [],
  has_data: false,
  has_folder: false,
  of_home: [],
}
