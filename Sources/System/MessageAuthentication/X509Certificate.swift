private import CCrypto

/// Reads the certificates of other programs.
package enum X509Certificate {
    /// Whether the first certificate in a PEM file is past its last day; false if the file has none.
    package static func hasExpired(_ pem: [UInt8]) -> Bool {
        unsafe pem.withUnsafeBytes { bytes in
            // The reader uses the bytes in place, and both objects are freed before they go.
            guard let reader = unsafe BIO_new_mem_buf(bytes.baseAddress, Int32(clamping: bytes.count)) else {
                return false
            }
            defer { unsafe BIO_free(reader) }
            guard let certificate = unsafe PEM_read_bio_X509(reader, nil, nil, nil) else { return false }
            defer { unsafe X509_free(certificate) }
            return unsafe X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0
        }
    }
}
