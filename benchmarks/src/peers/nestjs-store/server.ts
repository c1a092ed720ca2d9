import 'reflect-metadata';
import type { AddressInfo } from 'node:net';
import {
	Body,
	Controller,
	Get,
	Inject,
	Module,
	Param,
	Post,
	Query,
	Res,
	SerializeOptions,
	StandardSchemaSerializerInterceptor,
	StandardSchemaValidationPipe,
} from '@nestjs/common';
import { NestFactory, Reflector } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import type { FastifyReply } from 'fastify';
import { z } from 'zod';
import * as model from '../../everyday/store/model.ts';
import type { MeasuredServer } from '../../load/measured-server.ts';
import { PeerStore } from '../peer-store/store.ts';

const STORE = Symbol('store');
const integer = z.coerce.number().int();
const Path = z.object({ id: integer });
const Paging = z.object({ after: integer, limit: integer.max(5_000) });

@Controller('v1')
class StoreController {
	constructor(@Inject(STORE) private readonly store: PeerStore) {}

	@Get('items/:id')
	@SerializeOptions({ schema: model.Item })
	get(@Param({ schema: Path }) { id }: { id: number }) {
		return this.store.get(id);
	}

	@Get('items')
	@SerializeOptions({ schema: model.Items })
	list(@Query({ schema: Paging }) paging: model.Paging) {
		return this.store.list(paging);
	}

	@Get('drizzle/:id')
	@SerializeOptions({ schema: model.Item })
	drizzleGet(@Param({ schema: Path }) { id }: { id: number }) {
		return this.store.drizzleGet(id);
	}

	@Get('drizzle')
	@SerializeOptions({ schema: model.Items })
	drizzleList(@Query({ schema: Paging }) paging: model.Paging) {
		return this.store.drizzleList(paging);
	}

	@Get('details/:id')
	@SerializeOptions({ schema: model.Details })
	details(@Param({ schema: Path }) { id }: { id: number }) {
		return this.store.details(id);
	}

	@Get('shipments')
	@SerializeOptions({ schema: model.Shipments })
	shipments(@Query({ schema: Paging }) paging: model.Paging) {
		return this.store.shipments(paging);
	}

	@Get('articles')
	@SerializeOptions({ schema: model.Articles })
	articles(@Query({ schema: Paging }) paging: model.Paging) {
		return this.store.articles(paging);
	}

	@Post('sales')
	@SerializeOptions({ schema: model.Sale })
	sell(@Body({ schema: model.NewSale }) sale: model.NewSale) {
		return this.store.sell(sale);
	}

	@Post('loop')
	@SerializeOptions({ schema: model.Count })
	insertEach(@Body({ schema: model.Sales }) { sales }: { sales: model.Sale[] }) {
		return this.store.insertEach(sales);
	}

	@Post('unnest')
	@SerializeOptions({ schema: model.Count })
	insertAll(@Body({ schema: model.Sales }) { sales }: { sales: model.Sale[] }) {
		return this.store.insertAll(sales);
	}

	@Post('articles')
	@SerializeOptions({ schema: model.Article })
	publish(@Body({ schema: model.Article }) article: model.Article) {
		return this.store.publish(article);
	}

	@Post('uploads')
	@SerializeOptions({ schema: model.Count })
	upload(@Body({ schema: model.Items }) { items }: { items: model.Item[] }) {
		return this.store.upload(items);
	}

	@Post('take/:id')
	@SerializeOptions({ schema: model.ById })
	take(@Param({ schema: Path }) { id }: { id: number }) {
		return this.store.take(id);
	}

	@Get('export')
	export(@Res() reply: FastifyReply): void {
		reply.type('text/event-stream').send(this.store.export());
	}

	@Get('watch/:id')
	watch(@Param({ schema: Path }) { id }: { id: number }, @Res() reply: FastifyReply) {
		return this.store.watch(id, reply.hijack().raw);
	}
}

/** NestJS on Fastify, with its pipe and its serializer for standard schemas. */
export async function serve(option: string): Promise<MeasuredServer> {
	@Module({
		controllers: [StoreController],
		providers: [{ provide: STORE, useFactory: () => PeerStore.open(option) }],
	})
	class StoreModule {}

	const adapter = new FastifyAdapter({ bodyLimit: model.BODY_BYTES_MAX });
	const app = await NestFactory.create<NestFastifyApplication>(StoreModule, adapter, {
		logger: ['error'],
	});
	app.useGlobalPipes(new StandardSchemaValidationPipe());
	app.useGlobalInterceptors(new StandardSchemaSerializerInterceptor(app.get(Reflector)));
	await app.listen(0, '127.0.0.1');
	return { port: (adapter.getInstance().server.address() as AddressInfo).port };
}
