// The parts of the engine's container documents that we use, with the engine's field names.

export type PortBinding = { HostIp?: string; HostPort?: string }
/** Maps a port such as `5672/tcp` to its published addresses; null if it is only exposed. */
export type PortMap = Record<string, PortBinding[] | null>

export type EndpointSettings = {
  NetworkID?: string
  EndpointID?: string
  IPAddress?: string
  IPPrefixLen?: number
  Gateway?: string
  MacAddress?: string
  Aliases?: string[] | null
  GlobalIPv6Address?: string
  Links?: string[] | null
  DriverOpts?: Record<string, string> | null
  /** Since API 1.48. */
  GwPriority?: number
  /** The requested addresses. `IPAddress` and `GlobalIPv6Address` are the assigned ones. */
  IPAMConfig?: { IPv4Address?: string; IPv6Address?: string; LinkLocalIPs?: string[] } | null
}

export type ContainerStatus =
  | 'created'
  | 'running'
  | 'paused'
  | 'restarting'
  | 'removing'
  | 'exited'
  | 'dead'

export type ContainerState = {
  Status: ContainerStatus
  Running: boolean
  Paused: boolean
  Restarting: boolean
  OOMKilled: boolean
  Dead: boolean
  /** On the engine's host; 0 when not running. */
  Pid: number
  ExitCode: number
  /** Why the last start failed, or empty. */
  Error: string
  /** RFC 3339; `0001-01-01T00:00:00Z` when it never happened. */
  StartedAt: string
  FinishedAt: string
  Health?: {
    /** Without a check, Podman 4 reports ''. */
    Status: '' | 'none' | 'starting' | 'healthy' | 'unhealthy'
    FailingStreak: number
    /** The last five checks. */
    Log?: { Start: string; End: string; ExitCode: number; Output: string }[] | null
  }
}

export type ContainerConfig = {
  Image: string
  Hostname?: string
  Domainname?: string
  MacAddress?: string
  User?: string
  Env?: string[]
  Cmd?: string[] | null
  Entrypoint?: string[] | null
  WorkingDir?: string
  Labels?: Record<string, string>
  ExposedPorts?: Record<string, object>
  Volumes?: Record<string, object> | null
  Tty?: boolean
  OpenStdin?: boolean
  StdinOnce?: boolean
  StopSignal?: string
  /** Seconds. */
  StopTimeout?: number
  /** Durations in nanoseconds. */
  Healthcheck?: {
    Test?: string[]
    Interval?: number
    Timeout?: number
    Retries?: number
    StartPeriod?: number
    /** Since API 1.44; older engines ignore it. */
    StartInterval?: number
  }
  /** The shell for commands in string form. Default: `/bin/sh -c`. */
  Shell?: string[] | null
}

export type MountSpec = {
  Type: 'bind' | 'volume' | 'tmpfs' | 'image'
  Source?: string
  Target: string
  ReadOnly?: boolean
  BindOptions?: {
    Propagation?: string
    CreateMountpoint?: boolean
    NonRecursive?: boolean
    ReadOnlyNonRecursive?: boolean
    ReadOnlyForceRecursive?: boolean
  }
  VolumeOptions?: {
    NoCopy?: boolean
    Labels?: Record<string, string>
    Subpath?: string
    DriverConfig?: { Name: string; Options?: Record<string, string> }
  }
  TmpfsOptions?: { SizeBytes?: number; Mode?: number }
  ImageOptions?: { Subpath?: string }
  /** The SELinux label of a named volume. The engine has no such field; see `prepareMounts`. */
  Relabel?: 'z' | 'Z'
}

export type HostConfig = PassThroughHostConfig & {
  NetworkMode?: string
  PidMode?: string
  Binds?: string[] | null
  Mounts?: MountSpec[]
  VolumesFrom?: string[] | null
  PortBindings?: PortMap | null
  PublishAllPorts?: boolean
  RestartPolicy?: { Name: string; MaximumRetryCount?: number }
  AutoRemove?: boolean
  Privileged?: boolean
  CapAdd?: string[] | null
  CapDrop?: string[] | null
  Tmpfs?: Record<string, string>
  ReadonlyRootfs?: boolean
  Init?: boolean
  /** Bytes. */
  Memory?: number
  /** Billionths of a CPU. */
  NanoCpus?: number
  ExtraHosts?: string[] | null
  SecurityOpt?: string[] | null
  Sysctls?: Record<string, string>
  LogConfig?: { Type: string; Config?: Record<string, string> }
  /** Bytes. */
  ShmSize?: number
  Ulimits?: { Name: string; Soft: number; Hard: number }[] | null
  GroupAdd?: string[] | null
  Devices?: { PathOnHost: string; PathInContainer: string; CgroupPermissions: string }[] | null
  DeviceRequests?:
    | {
        Driver?: string
        Count?: number
        DeviceIDs?: string[]
        Capabilities?: string[][]
        Options?: Record<string, string>
      }[]
    | null
}

type ThrottleDevice = { Path: string; Rate: number }

/** Host settings that we only pass through from the user's configuration. */
type PassThroughHostConfig = {
  Annotations?: Record<string, string>
  BlkioWeight?: number
  BlkioWeightDevice?: { Path: string; Weight: number }[]
  BlkioDeviceReadBps?: ThrottleDevice[]
  BlkioDeviceReadIOps?: ThrottleDevice[]
  BlkioDeviceWriteBps?: ThrottleDevice[]
  BlkioDeviceWriteIOps?: ThrottleDevice[]
  CgroupParent?: string
  CgroupnsMode?: string
  CpuCount?: number
  CpuPercent?: number
  CpuPeriod?: number
  CpuQuota?: number
  CpuRealtimePeriod?: number
  CpuRealtimeRuntime?: number
  CpuShares?: number
  CpusetCpus?: string
  DeviceCgroupRules?: string[]
  Dns?: string[]
  DnsOptions?: string[]
  DnsSearch?: string[]
  IpcMode?: string
  Isolation?: string
  /** Each is `CONTAINER:ALIAS`. */
  Links?: string[]
  MaskedPaths?: string[]
  MemoryReservation?: number
  MemorySwap?: number
  MemorySwappiness?: number
  OomKillDisable?: boolean
  OomScoreAdj?: number
  PidsLimit?: number
  ReadonlyPaths?: string[]
  Runtime?: string
  StorageOpt?: Record<string, string>
  UTSMode?: string
  UsernsMode?: string
}

/** An existing mount, with its path on the host. */
export type MountPoint = {
  Type: string
  /** The volume's name. */
  Name?: string
  Source: string
  Destination: string
  Driver?: string
  RW: boolean
}

/** Where the engine sends null for labels, env, mounts, networks or ports, they are empty here. */
export type ContainerInspect = {
  Id: string
  /** With the engine's leading slash. */
  Name: string
  /** RFC 3339. */
  Created: string
  /** The image id. The requested reference is `Config.Image`. */
  Image: string
  RestartCount: number
  State: ContainerState
  Config: ContainerConfig & {
    Env: string[]
    Labels: Record<string, string>
    ExposedPorts: Record<string, object>
  }
  HostConfig: HostConfig & { NetworkMode: string; PortBindings: PortMap }
  Mounts: MountPoint[]
  NetworkSettings: {
    /** The network namespace's file on the host. */
    SandboxKey?: string
    /** On the default bridge; empty elsewhere. */
    IPAddress?: string
    Ports: PortMap
    Networks: Record<string, EndpointSettings>
  }
}

export type ContainerSummary = {
  Id: string
  /** With leading slashes. */
  Names: string[]
  Image: string
  ImageID: string
  Command: string
  /** Unix seconds. */
  Created: number
  State: ContainerStatus
  /** Human-readable: `Up 2 minutes`. */
  Status: string
  Labels: Record<string, string>
  Ports: { IP?: string; PrivatePort: number; PublicPort?: number; Type: string }[]
  Mounts: { Type: string; Name?: string; Source?: string; Destination: string; RW: boolean }[]
  HostConfig: { NetworkMode?: string }
  NetworkSettings: { Networks: Record<string, EndpointSettings> }
}

/** The body of a create request. */
export type ContainerCreate = ContainerConfig & {
  /** Which platform of the image to run, such as `linux/arm64`. It is sent as a query parameter. */
  Platform?: string
  HostConfig?: HostConfig
  /** Before API 1.44 it can hold only one network; see `toEndpointSettings` for the values. */
  NetworkingConfig?: { EndpointsConfig: Record<string, EndpointSettings> }
}
