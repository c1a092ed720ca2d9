// Uses each library as its own documentation does, with its default options.

import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { app, contract, service } from 'flotilla';
import { resource } from 'flotilla/feature';
import * as jose from 'jose';
import { createTransport } from 'nodemailer';
import OpenAI from 'openai';
import Stripe from 'stripe';
import { z } from 'zod';
import { welcome } from './welcome.tsx';

export const mail = resource('mail', {
	settings: z.object({ url: z.string() }),
	open: ({ url }) => createTransport(url),
	close: (transport) => transport.close(),
});

const use = {
	input: z.object({ name: z.string() }),
	output: z.string(),
	idempotent: true,
} as const;
export const Libraries = contract('libraries', {
	version: 1,
	commands: { jose: use, s3: use, presigner: use, stripe: use, email: use, openai: use },
});

const credentials = { accessKeyId: 'id', secretAccessKey: 'secret' };
const newS3 = () =>
	new S3Client({ region: 'eu-west-1', credentials, endpoint: 'https://s3.example' });
const stripe = new Stripe('sk_test_key', { host: 'stripe.example' });
const openai = new OpenAI({ apiKey: 'key', baseURL: 'https://llm.example/v1' });
const issuerKeys = jose.createRemoteJWKSet(new URL('https://id.example/jwks'));
const { privateKey, publicKey } = await jose.generateKeyPair('ES256');

const libraries = service(Libraries, { uses: [mail] }, ({ mail }) => ({
	commands: {
		async jose({ name: token }) {
			const { payload } = await jose.jwtVerify(token, issuerKeys);
			const own = new jose.SignJWT(payload).setProtectedHeader({ alg: 'ES256' }).setIssuedAt();
			const signed = await own.setExpirationTime('1h').sign(privateKey);
			const secret = await jose.generateSecret('A256KW');
			const header = { alg: 'A256KW', enc: 'A256GCM' };
			const sealed = await new jose.EncryptJWT({ signed })
				.setProtectedHeader(header)
				.encrypt(secret);
			const opened = await jose.jwtDecrypt(sealed, secret);
			const verified = await jose.jwtVerify(String(opened.payload.signed), publicKey);
			return `${verified.payload.sub} ${sealed}`;
		},
		async s3({ name }) {
			const s3 = newS3();
			await s3.send(new PutObjectCommand({ Bucket: 'files', Key: name, Body: `for ${name}` }));
			const { Body } = await s3.send(new GetObjectCommand({ Bucket: 'files', Key: name }));
			return (await Body?.transformToString()) ?? '';
		},
		presigner: ({ name }) =>
			getSignedUrl(newS3(), new GetObjectCommand({ Bucket: 'files', Key: name }), {
				expiresIn: 60,
			}),
		async stripe({ name }, { commandId }) {
			const { id } = await stripe.customers.create({ name });
			const payment = { amount: 700, currency: 'eur', customer: id };
			return (await stripe.paymentIntents.create(payment, { idempotencyKey: commandId })).id;
		},
		async email({ name }) {
			const to = `${name}@mail.example`;
			return (await mail.sendMail({ to, subject: 'Welcome', html: await welcome(name) })).messageId;
		},
		async openai({ name }) {
			const messages = [{ role: 'user' as const, content: name }];
			const request = { model: 'small', messages, stream: true } as const;
			let text = '';
			for await (const chunk of await openai.chat.completions.create(request))
				text += chunk.choices[0]?.delta.content ?? '';
			const file = new File([text], 'answer.txt');
			return (await openai.files.create({ file, purpose: 'user_data' })).filename;
		},
	},
}));

export default app('libraries', [libraries]);
