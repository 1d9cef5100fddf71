#pragma once
/* OpenSSL 3.0 deprecates the SHA-256 functions of <openssl/sha.h> in favour of EVP, but EVP allocates (twice
   per message code, measured with 3.0.19). See HMACAuthenticator.swift. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
