/**
 * Locks and elections of Flotilla on etcd.
 *
 * @module
 */

export { type EtcdOptions, etcd } from './etcd.ts';
