import pg from 'pg';

/** Ten connections, as by default. They may still be open when the pool has ended and the database is dropped. */
export function newPool(connectionString, options = {}) {
	const pool = new pg.Pool({ connectionString, ...options });
	pool.on('error', () => {});
	return pool.on('connect', (client) => client.on('error', () => {}));
}
