# In the folder of the unpacked distribution: docker build -f deploy/Dockerfile -t keelmq:VERSION .
FROM eclipse-temurin:25-jre
COPY bin /opt/keelmq/bin
COPY conf /opt/keelmq/conf
COPY lib /opt/keelmq/lib
COPY LICENSE NOTICE /opt/keelmq/
RUN /opt/keelmq/bin/class-archive && install -d -o 10001 -g 10001 /var/lib/keelmq
ENV PATH=/opt/keelmq/bin:$PATH
USER 10001:10001
WORKDIR /var/lib/keelmq
EXPOSE 8079 8081 8091 9876 9877 10911
CMD ["broker", "--help"]
