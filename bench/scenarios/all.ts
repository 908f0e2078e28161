import type { Scenario } from '../kit/scenario.ts'
import { address } from './address.ts'
import { agent } from './agent.ts'
import { backup, backupFiles } from './backup.ts'
import { bursts } from './bursts.ts'
import { child } from './child.ts'
import { commands, laptop } from './commands.ts'
import { consul } from './consul.ts'
import { crowd } from './crowd.ts'
import { dashboard } from './dashboard.ts'
import { data } from './data.ts'
import { dataFiles } from './data-files.ts'
import { dataScattered } from './data-scattered.ts'
import { dataUnchanged } from './data-unchanged.ts'
import { mariadb, postgres } from './databases.ts'
import { deadFirstHost } from './dead-first-host.ts'
import { deploy } from './deploy.ts'
import { dns } from './dns.ts'
import { events } from './events.ts'
import { falseFailovers } from './false-failovers.ts'
import { faults } from './faults.ts'
import { growth } from './growth.ts'
import { health } from './health.ts'
import { hostCost, hundredHosts } from './host-cost.ts'
import { hostKilled } from './host-killed.ts'
import { http } from './http.ts'
import { idle, idleHost } from './idle.ts'
import { image } from './image.ts'
import { imageUpdate } from './image-update.ts'
import { ingress } from './ingress.ts'
import { join } from './join.ts'
import { keys } from './keys.ts'
import { largeCluster } from './large-cluster.ts'
import { largeDown } from './large-down.ts'
import { longPartition } from './long-partition.ts'
import { loss } from './loss.ts'
import { networks } from './networks.ts'
import { nodeList } from './node-list.ts'
import { partitions } from './partitions.ts'
import { plannedWork } from './planned-work.ts'
import { alerts, autoscaling } from './policies.ts'
import { postgresCommits, postgresRecovery } from './postgres-archive.ts'
import { query } from './query.ts'
import { reads } from './reads.ts'
import { relay } from './relay.ts'
import { replicatedVolume } from './replicated-volume.ts'
import { restore } from './restore.ts'
import { roleFailover } from './role-failover.ts'
import { serf } from './serf.ts'
import { services } from './services.ts'
import { laptopUplink } from './slow-uplink.ts'
import { start } from './start.ts'
import { stop } from './stop.ts'
import { takeover, takeoverTwoHosts } from './takeover.ts'
import { tombstones } from './tombstones.ts'
import { visitorUpload } from './visitor-upload.ts'

/** The scenarios, in the order in which they run. */
export const SCENARIOS: readonly Scenario[] = [
  start,
  stop,
  health,
  join,
  child,
  agent,
  serf,
  crowd,
  keys,
  idle,
  idleHost,
  largeCluster,
  reads,
  query,
  events,
  bursts,
  http,
  consul,
  tombstones,
  dns,
  image,
  hostKilled,
  partitions,
  longPartition,
  address,
  services,
  commands,
  largeDown,
  laptop,
  deadFirstHost,
  nodeList,
  networks,
  ingress,
  takeover,
  takeoverTwoHosts,
  plannedWork,
  faults,
  alerts,
  autoscaling,
  data,
  dataFiles,
  dataScattered,
  dataUnchanged,
  backup,
  backupFiles,
  restore,
  postgres,
  mariadb,
  postgresCommits,
  postgresRecovery,
  replicatedVolume,
  imageUpdate,
  laptopUplink,
  visitorUpload,
  hostCost,
  hundredHosts,
  growth,
  dashboard,
  relay,
  roleFailover,
  loss,
  falseFailovers,
  deploy,
]
