# host-script.ts puts the values for one host in the place of these examples.

id=1 system=systemd origin=leader seconds=300 config=/etc/zookeeper file_bytes_max=1048576
config_written=/etc/zookeeper home=/home/a home_written=/home/a
peers=zk2:2281 admin_urls=https://zk2:8443 list_settings=ssl.crl.location=crl.pem
restore_from=/mnt/backups restore_branch=main restore_sessions=end seen_change=0
