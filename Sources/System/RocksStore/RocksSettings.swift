import CRocksDB
import CRocksRecovery
public import Ciphers
import PartitionStore
import Primitives

/// Memory and file limits of one node's database; the defaults suit thirty nodes on a laptop.
public struct RocksSettings: Sendable {
    /// The size of the cache for SST data, index and filter blocks.
    public var blockCacheBytes = 32 << 20
    /// The size limit of one memtable; others may be flushing at the same time.
    ///
    /// A memtable takes memory only as it fills, and the journal flushes it early under light load.
    /// Under heavy load, a large one writes each overwritten item to disk less often.
    public var memtableBytes = 64 << 20
    public var openFilesMax = 256
    /// The free space below which commits are rejected, capped at half the file system; zero
    /// disables the check.
    ///
    /// RocksDB needs room to flush, compact and reopen, and fails less gracefully.
    public var freeBytesMin = 64 << 20

    /// The keys that encrypt all files, or nil for no encryption.
    public var keys: Keychain?

    /// The size at which newly written keys go to the memtable: 256 KB by default.
    ///
    /// Each batch also rewrites the partitions' metadata rows, so smaller batches cost more. The
    /// size differs between nodes, so that replicas do not all insert at the same moment.
    var batchBytes: Int { self.memtableBytes / 256 }

    /// The journal data after which the store should be flushed.
    ///
    /// It is below the memtable's size, so that the journal and RocksDB do not both start a flush.
    public var unflushedBytesMax: Int { self.memtableBytes / 4 * 3 }

    public init(keys: Keychain? = nil) { self.keys = keys }

    /// Returns settings whose memtable size varies by up to a quarter with the node's name.
    ///
    /// Nodes on one machine then do not flush simultaneously and compete for CPUs.
    public static func withJitteredMemtable(for node: String, keys: Keychain? = nil)
        -> RocksSettings
    {
        var settings = RocksSettings(keys: keys)
        let bits = XXHash64.hash(Array(node.utf8)) & 0xFFFF
        let spread = 0.75 + 0.5 * Double(bits) / 65_536
        settings.memtableBytes = Int(Double(settings.memtableBytes) * spread)
        return settings
    }
}

/// Builds RocksDB's option objects.
final class RocksOptions {
    let all: OpaquePointer
    let cache: OpaquePointer
    private let cipher: DatabaseCipher?

    init(_ settings: RocksSettings, create: Bool) throws(StoreError) {
        let cacheOptions = rocksdb_lru_cache_options_create()
        rocksdb_lru_cache_options_set_capacity(cacheOptions, settings.blockCacheBytes)
        // One thread reads: shards would only split a small capacity.
        rocksdb_lru_cache_options_set_num_shard_bits(cacheOptions, 0)
        guard let cache = rocksdb_cache_create_lru_opts(cacheOptions) else {
            throw .io("cannot allocate a RocksDB cache")
        }
        rocksdb_lru_cache_options_destroy(cacheOptions)
        self.cache = cache
        let all = try Self.makeOptions(
            Self.databaseOptions(settings) + Self.columnFamilyOptions(settings),
            cache,
            create: create
        )
        atoll_allow_resume(UnsafeMutableRawPointer(all))
        self.all = all
        self.cipher = settings.keys.map { DatabaseCipher($0, for: all) }
    }

    deinit {
        rocksdb_options_destroy(self.all)
        rocksdb_cache_destroy(self.cache)
    }

    /// Options of the whole database, as RocksDB's option strings.
    private static func databaseOptions(_ settings: RocksSettings) -> [String] {
        [
            "max_open_files=\(settings.openFilesMax)",
            "max_background_jobs=2",
            // One writer thread: its batches need no grouping, yielding or concurrent inserts.
            "allow_concurrent_memtable_write=false",
            "enable_write_thread_adaptive_yield=false",
            // Deletes of obsolete files belong to the background, not to the loop.
            "avoid_unnecessary_blocking_io=true",
            "max_manifest_file_size=4194304",
            // The default reserves 4 MB on every node, even for an empty store.
            "manifest_preallocation_size=65536",
            // A compaction that writes ahead of the disk makes the loop's reads wait behind it.
            "bytes_per_sync=1048576",
            "strict_bytes_per_sync=true",
            // Let the kernel read ahead during scans and snapshots while the event loop continues.
            "advise_random_on_open=false",
            "keep_log_file_num=2",
            // Log nothing after opening. On a full disk RocksDB's info log fails too, and its next
            // line aborts builds with assertions, such as Debian's.
            "info_log_level=FATAL_LEVEL",
            "stats_dump_period_sec=0",
            "stats_persist_period_sec=0",
            "skip_stats_update_on_db_open=true",
            "max_file_opening_threads=1",
        ]
    }

    /// Returns options tuned for point reads, often of keys that do not exist.
    ///
    /// Write stall thresholds are high, because a stall would block the event loop and every
    /// partition. The node holds back client writes long before.
    private static func columnFamilyOptions(_ settings: RocksSettings) -> [String] {
        let memtableBytes = settings.memtableBytes
        return [
            "compression=kNoCompression",
            "write_buffer_size=\(memtableBytes)",
            "max_write_buffer_number=8",
            "level0_file_num_compaction_trigger=3",
            "level0_slowdown_writes_trigger=100",
            "level0_stop_writes_trigger=200",
            "target_file_size_base=\(memtableBytes / 2)",
            // A smaller store then has one level below level 0, and so one old copy of each item.
            "max_bytes_for_level_base=\(6 * memtableBytes)",
            "level_compaction_dynamic_level_bytes=true",
            // Do not set memtable_insert_with_hint_prefix_extractor: RocksDB 7.8 applies a point
            // key's hint to the separate range deletion table and aborts.
            "memtable_whole_key_filtering=true",
            "memtable_prefix_bloom_size_ratio=0.008",
        ]
    }

    private static func makeOptions(
        _ settings: [String],
        _ cache: OpaquePointer,
        create: Bool
    ) throws(StoreError) -> OpaquePointer {
        let base = rocksdb_options_create()
        defer { rocksdb_options_destroy(base) }
        rocksdb_options_set_create_if_missing(base, create ? 1 : 0)
        guard let options = rocksdb_options_create() else {
            throw .io("cannot allocate RocksDB options")
        }
        do {
            try callRocksDB {
                rocksdb_get_options_from_string(base, settings.joined(separator: ";"), options, $0)
            }
        } catch {
            rocksdb_options_destroy(options)
            throw error
        }
        let tables = rocksdb_block_based_options_create()
        rocksdb_block_based_options_set_block_cache(tables, cache)
        rocksdb_block_based_options_set_block_size(tables, 8 * 1024)
        // RocksDB 7.8 cannot read version 6, the default of RocksDB 9.
        rocksdb_block_based_options_set_format_version(tables, 5)
        rocksdb_block_based_options_set_cache_index_and_filter_blocks(tables, 1)
        rocksdb_block_based_options_set_cache_index_and_filter_blocks_with_high_priority(tables, 1)
        rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(tables, 1)
        rocksdb_block_based_options_set_filter_policy(
            tables,
            // With a dozen L0 files, a 1 % false positive rate each would waste a block read on
            // every tenth new item.
            rocksdb_filterpolicy_create_bloom_full(16)
        )
        // A hash inside each block spares point reads the binary search.
        rocksdb_block_based_options_set_data_block_index_type(tables, 1)
        rocksdb_block_based_options_set_data_block_hash_ratio(tables, 0.75)
        rocksdb_options_set_block_based_table_factory(options, tables)
        rocksdb_block_based_options_destroy(tables)
        return options
    }
}
