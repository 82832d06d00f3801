//! Models and presets that are named after a product behave like that product.
mod etcd;
mod explain;
mod failures;
mod kafka;
mod messages;
mod patroni;
mod proxies;
mod rabbitmq;
mod sentinel;
mod zookeeper;
