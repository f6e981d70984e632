#!/usr/bin/env bash
# Makes the stores of this folder anew with keytool (Java 17) and openssl (3.0).
# usage: make.sh BCPROV_JAR     (Bouncy Castle's provider, for the one store that Java alone cannot write)
set -euo pipefail
bcprov=$(realpath "$1")
cd "$(dirname "$0")"
find . -type f ! -name make.sh ! -name README.md -delete
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
pass=secret
days=36500

# An authority, one below it, and what that one issued, with keys of all kinds.
root=(-addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign)
openssl req -x509 -newkey rsa:2048 -nodes -keyout "$work/root.key" -out "$work/root.pem" -subj "/CN=Root" -days $days "${root[@]}" 2>/dev/null
issue() { # name, issuer, extensions, days, arguments of genpkey
  local name=$1 issuer=$2 extensions=$3 valid=$4
  shift 4
  openssl genpkey "$@" -out "$work/$name.key" 2>/dev/null
  openssl req -new -key "$work/$name.key" -subj "/CN=$name" -out "$work/$name.csr"
  openssl x509 -req -in "$work/$name.csr" -CA "$work/$issuer.pem" -CAkey "$work/$issuer.key" -days "$valid" \
    -extfile <(echo "$extensions") -out "$work/$name.pem" 2>/dev/null
}
issue middle root "basicConstraints=critical,CA:TRUE" $days -algorithm EC -pkeyopt ec_paramgen_curve:P-256
issue ec middle "subjectAltName=DNS:localhost" $days -algorithm EC -pkeyopt ec_paramgen_curve:P-256
issue p384 middle "subjectAltName=DNS:localhost" $days -algorithm EC -pkeyopt ec_paramgen_curve:P-384
issue rsa1024 root "subjectAltName=DNS:localhost" $days -algorithm RSA -pkeyopt rsa_keygen_bits:1024
issue rsa2048 middle "subjectAltName=DNS:localhost" $days -algorithm RSA -pkeyopt rsa_keygen_bits:2048
issue rsa4096 root "subjectAltName=DNS:localhost" $days -algorithm RSA -pkeyopt rsa_keygen_bits:4096
issue expired root "subjectAltName=DNS:localhost" 0 -algorithm EC -pkeyopt ec_paramgen_curve:P-256
cat "$work/middle.pem" "$work/root.pem" >"$work/issuers.pem"

# PEM: our key and its certificates in one file, as ZooKeeper wants them.
pem() { cat "$@" >"$name.pem"; }
name=pem-pkcs8-ec pem "$work/ec.key" "$work/ec.pem" "$work/issuers.pem"
name=pem-issuers-first pem "$work/root.pem" "$work/middle.pem" "$work/ec.pem" "$work/ec.key"
name=pem-traditional-ec pem <(openssl ecparam -name prime256v1) <(openssl ec -in "$work/ec.key" 2>/dev/null) "$work/ec.pem"
name=pem-traditional-rsa pem <(openssl rsa -in "$work/rsa2048.key" -traditional 2>/dev/null) "$work/rsa2048.pem"
for cipher in aes256 des3 des; do
  name=pem-traditional-$cipher pem <(openssl rsa -provider legacy -provider default -in "$work/rsa1024.key" \
    -traditional -$cipher -passout pass:$pass 2>/dev/null) "$work/rsa1024.pem"
done
name=pem-traditional-ec-des pem <(openssl ec -provider legacy -provider default -in "$work/ec.key" -des -passout pass:$pass 2>/dev/null) "$work/ec.pem"
encrypt() { openssl pkcs8 -provider legacy -provider default -topk8 -in "$work/ec.key" -passout pass:$pass "$@"; }
name=pem-pkcs8-aes256 pem <(encrypt -v2 aes-256-cbc -v2prf hmacWithSHA256) "$work/ec.pem"
name=pem-pkcs8-md5-des pem <(encrypt -v1 PBE-MD5-DES) "$work/ec.pem"
name=pem-pkcs8-sha1-des pem <(encrypt -v1 PBE-SHA1-DES) "$work/ec.pem"
name=pem-pkcs8-rc2-40 pem <(encrypt -v1 PBE-SHA1-RC2-40) "$work/ec.pem"
name=pem-pkcs8-rc2-128 pem <(encrypt -v1 PBE-SHA1-RC2-128) "$work/ec.pem"
name=pem-pkcs8-rc4-40 pem <(encrypt -v1 PBE-SHA1-RC4-40) "$work/ec.pem"
name=pem-pkcs8-rc4-128 pem <(encrypt -v1 PBE-SHA1-RC4-128) "$work/ec.pem"
name=pem-pkcs8-3des pem <(encrypt -v1 PBE-SHA1-3DES) "$work/ec.pem"
name=pem-pkcs8-2des pem <(encrypt -v1 PBE-SHA1-2DES) "$work/ec.pem"
printf '\xef\xbb\xbf' | cat - pem-pkcs8-ec.pem | sed 's/$/\r/' >pem-windows.pem
printf '\xff\xfe' | cat - <(iconv -t utf-16le pem-pkcs8-ec.pem) >pem-utf16.pem
name=pem-trust pem "$work/issuers.pem"
name=pem-trust-restricted pem <(openssl x509 -in "$work/root.pem" -trustout -addtrust serverAuth)
openssl x509 -in "$work/root.pem" -outform der -out trust.der

# PKCS#12 by openssl: today's ciphers, those of ten years ago, none.
p12() { openssl pkcs12 -export -passout pass:$pass -inkey "$work/$1.key" -in "$work/$1.pem" -out "$2.p12" "${@:3}"; }
p12 ec openssl-ec -certfile "$work/issuers.pem" -name zk1
p12 rsa4096 openssl-rsa4096
p12 rsa1024 openssl-old -legacy -certfile "$work/root.pem"
p12 p384 openssl-rc2-128 -legacy -certpbe PBE-SHA1-RC2-128 -keypbe PBE-SHA1-3DES
p12 ec openssl-sha512 -macalg sha512 -keypbe AES-128-CBC -certpbe AES-192-CBC
p12 ec openssl-unsealed -nomac
p12 ec openssl-plain -keypbe NONE -certpbe NONE
openssl pkcs12 -export -nokeys -in "$work/issuers.pem" -passout pass:$pass -out openssl-trust.p12
openssl pkcs12 -export -inkey "$work/ec.key" -in "$work/ec.pem" -passout pass: -out openssl-no-password.p12

# Java's: today's and Java 8's, several names in one store.
java() { keytool "$@" -storepass $pass -noprompt 2>/dev/null; }
import() { java -importkeystore -srckeystore "$1.p12" -srcstorepass $pass -destkeystore "$2" -deststoretype "$3" "${@:4}"; }
import openssl-ec java-ec.p12 PKCS12
import openssl-ec java-8.p12 PKCS12 -J-Dkeystore.pkcs12.legacy
import openssl-ec java-ec.jks JKS
import openssl-rsa4096 java-rsa4096.jks JKS
p12 expired "$work/expired" -name a-first
import "$work/expired" java-several.jks JKS
import openssl-ec java-several.jks JKS
import openssl-rsa4096 java-several.jks JKS
java -importcert -alias root -file "$work/root.pem" -keystore java-several.jks
java -importkeystore -srckeystore java-several.jks -srcstorepass $pass -destkeystore java-several.p12 -deststoretype PKCS12
java -genseckey -alias password -keyalg AES -keysize 128 -keystore java-several.p12 -storetype PKCS12
for store in java-trust.jks:JKS java-trust.p12:PKCS12 java-8-trust.p12:PKCS12; do
  old=()
  [[ $store == java-8* ]] && old=(-J-Dkeystore.pkcs12.legacy)
  for authority in root middle; do
    java -importcert -alias $authority -file "$work/$authority.pem" -keystore "${store%:*}" -storetype "${store#*:}" "${old[@]}"
  done
done

# What is refused, or warned of.
p12 expired expired
name=wrong-key pem "$work/p384.key" "$work/ec.pem"
name=key-only pem "$work/ec.key"
import openssl-ec java-key-password.jks JKS -srcalias zk1 -destkeypass another
import openssl-ec java.jceks JCEKS
import openssl-ec java.bcfks BCFKS -providerclass org.bouncycastle.jce.provider.BouncyCastleProvider -providerpath "$bcprov"
