/**
 * All faults, by the names under which simulations and drills switch them on and under which they
 * appear in a trace. docs/reference/faults.md is generated from this table.
 */
export const faults = {
	'network.delay': 'Some bytes take far longer than others: the heavy tail of a busy link.',
	'network.loss':
		'A segment is lost: the bytes of a connection arrive late, after a retransmission.',
	'network.reset': 'A connection breaks; what was on its way is lost.',
	'network.half-open': 'A connection breaks and only one of its two ends learns of it.',
	'network.partition': 'Two groups of machines cannot reach each other.',
	'network.one-way-partition':
		'Bytes from one group to the other are held; the other direction works.',
	'network.bridge': 'Two groups cannot reach each other, but one machine reaches both.',
	'network.flapping': 'A link between two machines goes down and up again and again.',
	'network.slow': 'A link has little bandwidth: large messages take long.',
	'process.stop':
		'A process is asked to end, as by SIGTERM in a rolling restart, and starts again.',
	'process.crash': 'A process ends between two events. Its connections are reset; its disk stays.',
	'process.power-loss':
		'A machine stops without warning, and what was not synced to disk is lost or torn.',
	'process.pause':
		'A process stalls for longer than any lease, then resumes as if nothing had happened.',
	'process.slow': 'A machine takes long for everything that it does.',
	'process.twin':
		'A process that was thought to be dead runs beside its successor, which has its name and its disk.',
	'disk.slow': 'A disk stalls for up to five seconds, then resumes.',
	'disk.read-error': 'Reading from a disk fails.',
	'disk.bit-rot': 'A read gives a flipped bit. Strikes only when it is asked for by its name.',
	'disk.full': 'A disk has no room.',
	'disk.sync-failure': 'A sync fails, which ends its process; what was written may be lost.',
	'disk.power-loss': 'A machine loses its power during a sync.',
	'discovery.stale':
		'A process misses the newest instance of each service and knows one that is gone.',
	'clock.offset': 'A wall clock is wrong from the start.',
	'clock.drift': 'A clock goes too fast or too slow.',
	'clock.jump': 'A wall clock jumps, forward or back.',
	'database.connection-lost': 'The connection to a database machine breaks inside a transaction.',
	'database.commit-unknown': 'The connection breaks while a COMMIT is in flight.',
	'database.serialization-failure': 'A database asks for a transaction to run again.',
	'database.slow-statement': 'A statement takes long.',
	'database.crash': 'A database machine stops and comes back with what was committed.',
	'database.rewind':
		'A database machine goes back to an earlier state, as in a failover to an asynchronous standby. Strikes only when it is asked for by its name.',
	'shard.move': 'An operator moves a tenant to another shard, so that callers have stale routes.',
	'shard.mover-crash':
		'The command of a move ends in any step. It is run again, or the move is aborted.',
	'shard.rival-mover':
		'The command of a move stalls, while a second one finishes or aborts it and moves the tenant again.',
	'point.reply-lost': 'A callee commits, and its connection breaks before the response is sent.',
	'point.delivery-repeated': 'An event is delivered again although its subscriber has seen it.',
	'point.delivery-late': 'An event is delivered late, so that events with other keys overtake it.',
	'point.cursor-unsaved':
		'The cursor of a reader is not saved, so its events come again after a restart.',
	'point.outcome-unsent':
		'Participants are not notified of the outcome of their transaction, and have to ask for it.',
	'point.projection-rebuilt':
		'A projection is rebuilt from its logs while events come and queries read it.',
	'point.small-batch': 'The log is read one event at a time.',
} as const;

export type FaultName = keyof typeof faults;

/** Names of the faults that strike inside production code, where it asks for them. */
export type FaultPoint = Extract<FaultName, `point.${string}`>;

/**
 * Lets simulations and drills inject faults into production code, which asks at certain places whether
 * to fail. A host without fault points never injects any.
 */
export interface FaultPoints {
	/** Whether the fault happens here and now. */
	strikes(point: FaultPoint): boolean;
	/**
	 * How long `point.delivery-late` delays a delivery, in milliseconds; 0 if it does not strike.
	 *
	 * @param subscriber The name of a service.
	 * @param event The address of the event.
	 */
	deliveryDelayMs(subscriber: string, event: string): number;
	/**
	 * The delivery waits for the result, if there is one. It must not reject.
	 *
	 * @param event Has the address of the event, and its trace and principal as JSON.
	 */
	beforeDelivery?(
		subscriber: string,
		event: { readonly event: string; readonly context: string },
	): Promise<void> | undefined;
	/** Whether projections now read their logs in the opposite order. No handler may rely on the order between services. */
	reversesLogs?(): boolean;
}
