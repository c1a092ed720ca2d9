// A server of the ledger with a table of its own. For each charge it inserts a valid and an invalid row into its outbox.
import { createServer } from 'node:http';
import { Client } from 'pg';

const database = new Client({ connectionString: process.argv[2] });
await database.connect();
await database.query('create table if not exists ledger.charges (amount integer)');

createServer(async ({ url }, response) => {
	if (url === '/v1/ledger/charge') {
		await database.query(`
			insert into ledger.outbox (type, data) values ('ledger.v1.noted', '{"key": "a", "n": 1}'), ('misspelt', '{}')`);
	}
	response.end('{"left": 1, "amount": 1}');
}).listen(Number(process.env.PORT), process.env.HOST);
