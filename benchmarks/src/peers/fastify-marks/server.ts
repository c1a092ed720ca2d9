// `node server.ts PORT`: the app of ../../everyday/marks on Fastify.
import { DatabaseSync } from 'node:sqlite';
import Fastify from 'fastify';
import { z } from 'zod';

const Mark = z.object({ mark: z.string() });

new DatabaseSync('marks.sqlite').exec('create table if not exists marks (id text primary key)');
await Fastify()
	.get('/v1/mark', () => Mark.parse({ mark: 'mark-0' }))
	.listen({ port: Number(process.argv[2]), host: '127.0.0.1' });
