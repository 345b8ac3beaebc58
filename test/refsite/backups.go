package refsite

// SlowRepositoryBytesPerSecond is the rate of a repository of backups behind Gigabit Ethernet.
const SlowRepositoryBytesPerSecond = 100 << 20
