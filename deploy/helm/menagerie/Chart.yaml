apiVersion: v2
name: menagerie
description: A ZooKeeper ensemble that grows, shrinks and replaces lost volumes without manual steps
type: application
version: 0.12.0
appVersion: "0.12.0"
kubeVersion: ">=1.28.0-0"
keywords: [zookeeper, coordination]
